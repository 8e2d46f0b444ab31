# Snapshots, each a compressed copy of the state: writing, reading and installing them.
vxc_layer(snapshot
    SOURCES atomic_file.c snapshot.c diff.c format.c summary.c read.c
        restore.c source.c write.c install.c chown.c
        destination.c unpacker.c scratch.c spool.c unnamed.c
    LINK vxc_log vxc_state vxc_disk vxc_base PkgConfig::CRYPTO PkgConfig::LZ4 PkgConfig::ZLIB
        Threads::Threads)
