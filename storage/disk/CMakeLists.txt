# Files as the log and the state both need them: flushed writes, pairs of which one is always whole, and
# what a file system can do.
vxc_layer(disk
    SOURCES capacity.c disk.c page_cache.c file_pair.c cache_advice.c page_queue.c volume.c
    LINK vxc_base)
