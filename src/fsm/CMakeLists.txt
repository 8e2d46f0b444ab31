# The replicated state machine: commands in, rows, results and events out. Knows neither wire messages
# nor the consensus engine. One library of three folders: the end of a session frees locks, which ask for
# sessions.
vxc_layer(fsm
    SOURCES catch_up.c command.c deadline.c describe.c dump.c expired.c fsm.c horizon.c intended.c json.c limit.c
        mark.c member.c meta.c prefetch.c reclaim.c restore.c settle.c site.c state.c state_sync.c task.c usage.c user.c
        replay.c
        objects/counter.c objects/element.c objects/ephemeral.c objects/fencing.c
        objects/list.c objects/lock.c objects/lock_query.c objects/lock_row.c objects/map.c
        objects/marked_names.c objects/multimap.c objects/namespace.c objects/namespace_cleanup.c
        objects/namespace_usage.c objects/net_growth.c objects/object.c objects/set.c objects/skip.c objects/transaction.c
        objects/vanished.c
        sessions/address.c sessions/event_record.c sessions/event_ring.c sessions/event_rows.c
        sessions/feed.c sessions/feed_lists.c sessions/format1_registration.c sessions/format1_resync.c
        sessions/history.c sessions/marked_sessions.c
        sessions/node_list.c sessions/node_registry.c sessions/registration.c
        sessions/registration_resync.c sessions/registration_upgrade.c sessions/session.c
        sessions/session_invariant.c
        sessions/session_owned.c sessions/session_query.c sessions/session_reply.c sessions/session_row.c
        sessions/session_access.c sessions/topic.c sessions/watch.c sessions/watch_notify.c sessions/watch_replay.c
    LINK vxc_state vxc_log vxc_base PkgConfig::XXHASH)
