# The wire format: frames, messages and state synchronization operations. No I/O.
vxc_layer(wire
    SOURCES codec.c frame.c message.c operations.c
    LINK vxc_base)
