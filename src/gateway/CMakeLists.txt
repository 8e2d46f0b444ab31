# The clients of a node: their requests in order, their sessions, and the events that they are told.
vxc_layer(gateway
    SOURCES audit.c audit_denial.c audit_field.c cold.c fairness.c
        backlog.c caller.c connection_list.c delivery.c gateway.c guest.c identity.c lease.c legacy.c limit.c membership.c
        namespace.c node_start.c order.c push.c reach.c read.c record.c renewal.c reply.c revocation.c right.c
        gateway_invariant.c route.c session.c site.c slow.c sync.c topology.c
    LINK vxc_cluster vxc_net vxc_wire vxc_consensus vxc_fsm vxc_base)
