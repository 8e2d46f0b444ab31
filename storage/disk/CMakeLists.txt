# File operations for the log and the state: durable writes, records in two copies, page cache control and file
# system checks.
vxc_layer(disk
    SOURCES activity.c capacity.c disk.c page_cache.c file_pair.c cache_advice.c page_queue.c volume.c
    LINK vxc_base)
