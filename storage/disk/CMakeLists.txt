# Files as the log and the state both need them: flushed writes, pairs of which one is always whole, and
# what a file system can do.
vxc_layer(disk
    SOURCES capacity.c disk.c page_cache.c pair.c cache_advice.c sweep.c volume.c
    LINK vxc_base)
