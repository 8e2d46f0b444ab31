package io.bop.vxc.wire;

/** An element of a list of messages: the number of its kind and its encoded payload. */
public final class Part {
    public final int kind;
    public final byte[] payload;

    public Part(int kind, byte[] payload) {
        this.kind = kind;
        this.payload = payload;
    }

    public static Part of(Message message) {
        return new Part(message.kind.number, message.encode());
    }
}
