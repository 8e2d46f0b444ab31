# Serves client connections: ordered requests, sessions and event delivery.
vxc_layer(gateway
    SOURCES gateway.c invariant.c
        audit/audit.c audit/denial.c audit/field.c
        auth/guest.c auth/identity.c auth/limit.c auth/permission.c auth/revocation.c
        events/backlog.c events/delivery.c events/event_frame.c events/topology.c
        requests/connection_list.c requests/legacy.c requests/membership.c requests/read.c requests/record.c
        requests/reply.c requests/route.c requests/site.c requests/state_sync.c
        scheduling/caller.c scheduling/disk_stall.c scheduling/slow_request.c scheduling/write_fairness.c
        sessions/lease.c sessions/namespace.c sessions/node_start.c sessions/reachability.c sessions/renewal.c
        sessions/session.c sessions/write_order.c
    LINK vxc_cluster vxc_net vxc_wire vxc_consensus vxc_fsm vxc_base)
