# Sockets and the event loop. The only layer that includes uv.h.
vxc_layer(net
    SOURCES conn.c conn_read.c conn_slices.c conn_write.c dial.c guests.c listener.c loop.c secure.c
        handshake_worker.c spare_buffers.c
    LINK vxc_wire vxc_tls vxc_base PkgConfig::UV Threads::Threads)
