package io.bop.vxc.core;

import static io.bop.vxc.core.Peer.NONE;
import static io.bop.vxc.core.Peer.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.VxcError;
import io.bop.vxc.VxcException;
import io.bop.vxc.wire.Kind;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The client refuses a cluster that does not keep writes in order. */
class HandshakeTest {
    private static final byte[] CLUSTER = bytes("0123456789abcdef");

    private final Peer peer = new Peer();

    private static Object[] helloWithoutOrder(boolean primary, byte[] clusterId) {
        return new Object[] {1L, 1024L, 7L, clusterId, 1L, bytes("0.4.0"), primary, NONE, 1L << 24, NONE, NONE, 1L, 1L,
            NONE, 1L};
    }

    private void assertRefused(Executable reply) {
        VxcException refusal = assertThrows(VxcException.class, reply);
        assertEquals(VxcError.EUNSUPPORTED, refusal.error());
        assertTrue(refusal.getMessage().matches(".*node 7 .release 0.4.0.*upgrade all servers.*"), refusal::getMessage);
        peer.send();
        assertTrue(peer.asked.isEmpty());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void nothingIsSentUntilTheClusterHasMigrated(boolean primary) {
        peer.wantSession(0);
        peer.add("c");
        peer.connect();
        assertRefused(() -> peer.reply(peer.take(Kind.HELLO), Kind.HELLO_REPLY, helloWithoutOrder(primary, CLUSTER)));
        peer.disconnect();
        peer.ready();
        assertEquals("opened", peer.sessionOutcome);
        peer.take(Kind.COUNTER_ADD);
    }

    @Test
    void aNodeWithoutStateIsUsedUntilItJoinsAnUnsupportedCluster() {
        peer.call(5000, true, Kind.STATUS);
        peer.connect();
        peer.reply(peer.take(Kind.HELLO), Kind.HELLO_REPLY, helloWithoutOrder(false, new byte[16]));
        peer.take(Kind.STATUS);
        assertRefused(() -> peer.event(Kind.HELLO_REPLY, helloWithoutOrder(false, CLUSTER)));
    }
}
