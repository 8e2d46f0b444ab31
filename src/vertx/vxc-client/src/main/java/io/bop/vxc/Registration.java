package io.bop.vxc;

import io.bop.vxc.wire.Kind;
import io.bop.vxc.wire.Message;
import io.bop.vxc.wire.Pair;
import java.util.ArrayList;
import java.util.List;

/** A registration at an event bus address: a node id, a sequence number and opaque data. Immutable. */
public final class Registration {
    private final String nodeId;
    private final long seq;
    private final byte[] data;

    public Registration(String nodeId, long seq, byte[] data) {
        this.nodeId = nodeId;
        this.seq = seq;
        this.data = data;
    }

    static List<Registration> of(List<Pair> rows) {
        List<Registration> registrations = new ArrayList<>(rows.size());
        for (Pair row : rows) {
            Message info = Arguments.record(Kind.REGISTRATION_INFO, row.second);
            registrations.add(new Registration(Arguments.text(row.first), info.number("seq"), info.bytes("data")));
        }
        return registrations;
    }

    public String nodeId() {
        return nodeId;
    }

    /** Returns the number that distinguishes registrations of the same node at the same address. */
    public long seq() {
        return seq;
    }

    /** Returns the opaque data that was supplied with the registration. */
    public byte[] data() {
        return data;
    }
}
