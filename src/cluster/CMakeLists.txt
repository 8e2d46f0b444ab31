# Communication between members: peer connections, their authentication, discovery and snapshot transfers.
vxc_layer(cluster
    SOURCES address.c cluster.c cluster_address.c cluster_handshake.c cluster_identity.c cluster_members.c
        cluster_message.c cluster_message_site.c cluster_site.c cluster_spec.c cluster_trust.c cluster_wan.c
        compression.c link.c link_traffic.c peer.c proof.c secret.c
        discovery/channel.c discovery/discovery.c discovery/enrollment.c discovery/formation.c discovery/record.c
        snapshot/fetch.c snapshot/jobs.c snapshot/sender.c snapshot/source.c snapshot/throttle.c
    LINK vxc_net vxc_wire vxc_consensus vxc_fsm vxc_snapshot vxc_base PkgConfig::CRYPTO PkgConfig::LZ4)
