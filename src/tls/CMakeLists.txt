# Certificates, and TLS on memory buffers. The only layer that includes openssl/ssl.h.
vxc_layer(tls
    SOURCES authority.c chain.c context.c describe.c external.c files.c hello.c
            names.c reload.c stream.c
    LINK vxc_base PkgConfig::SSL PkgConfig::CRYPTO Threads::Threads)
