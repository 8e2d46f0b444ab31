# The code that vxc and the web UI share.
vxc_layer(inspect
    SOURCES
        process.c
        status_poll.c
        value.c value_json.c value_session.c
    LINK vxc_client vxc_node PkgConfig::JANSSON)
