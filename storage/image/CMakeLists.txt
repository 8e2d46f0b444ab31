# Images: a state in one compressed file, written, read, fetched in parts, and installed in place of a state.
vxc_layer(image
    SOURCES aside.c image.c image_diff.c image_format.c image_glance.c image_read.c
        image_restore.c image_source.c image_write.c install.c owner.c
        destination.c receiver.c scratch.c spool.c unnamed.c
    LINK vxc_log vxc_state vxc_disk vxc_base PkgConfig::CRYPTO PkgConfig::LZ4 PkgConfig::ZLIB
        Threads::Threads)
