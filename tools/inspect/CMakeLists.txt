# The code that vxc and the web UI share.
vxc_layer(inspect
    SOURCES
        status_poll.c
    LINK vxc_client vxc_node PkgConfig::JANSSON)
