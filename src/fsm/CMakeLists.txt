# The replicated state machine: applies commands, and produces rows, results and events. It depends on neither wire
# messages nor Raft. Its directories form one library, because sessions and locks depend on each other.
vxc_layer(fsm
    SOURCES command.c format.c fsm.c meta.c prefetch.c state.c state_sync.c task.c
        cluster/intended_topology.c cluster/member.c cluster/site.c
        events/feed.c events/feed_lists.c events/history.c events/record.c events/ring.c events/rows.c events/topic.c
        events/watch.c events/watch_notify.c events/watch_replay.c
        expiry/deadline.c expiry/expired_backlog.c expiry/horizon.c expiry/mark.c expiry/reclaim.c
        inspect/describe.c inspect/dump.c inspect/json.c
        objects/counter.c objects/element.c objects/emptied_transient.c objects/ephemeral.c objects/fencing.c
        objects/list.c objects/lock.c objects/lock_query.c objects/lock_row.c objects/map.c objects/marked_names.c
        objects/multimap.c objects/namespace.c objects/namespace_cleanup.c objects/namespace_usage.c
        objects/net_growth.c objects/object.c objects/set.c objects/skip_cache.c objects/transaction.c
        offline/catch_up.c offline/replay.c offline/restore.c offline/sync_commit.c
        old_formats/deadlines.c old_formats/ephemeral.c old_formats/format1_registration.c
        old_formats/format1_resync.c old_formats/formats.c old_formats/upgrade.c
        registry/address.c registry/node_list.c registry/node_registry.c registry/registration.c
        registry/registration_resync.c
        sessions/access.c sessions/invariant.c sessions/marked_sessions.c sessions/owned.c sessions/query.c
        sessions/reply.c sessions/row.c sessions/session.c
        tenants/limit.c tenants/shortfall.c tenants/usage.c tenants/user.c
    LINK vxc_state vxc_log vxc_base PkgConfig::XXHASH)
