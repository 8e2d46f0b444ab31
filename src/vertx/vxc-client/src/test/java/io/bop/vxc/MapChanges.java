package io.bop.vxc;

import static io.bop.vxc.testing.Wait.of;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;

/** What the tests of {@link WatchTarget#withChanges} share. */
abstract class MapChanges {
    static final WatchTarget MAP = WatchTarget.map("m");
    static final byte[] KEY = bytes("k");

    @TempDir
    Path directory;
    Vxcd[] nodes = new Vxcd[0];
    VxcClient client;

    /** Records each event as "TYPE key old>new", with a "+" if the entry existed. */
    static final class Changes implements WatchListener {
        private final List<String> seen = new CopyOnWriteArrayList<>();

        @Override
        public void event(WatchEvent event) {
            seen.add(event.type() + (event.existed() ? "+ " : " ") + text(event.key()) + " " + text(event.oldValue())
                    + ">" + text(event.value()));
        }

        @Override
        public void resync(long index) {
            seen.add("resync");
        }

        /** Waits for this many events and returns all since the last call. */
        List<String> take(int count) {
            Wait.until(count + " events have arrived", () -> seen.size() >= count);
            List<String> taken = new ArrayList<>(seen);
            seen.clear();
            return taken;
        }
    }

    static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    private static String text(byte[] bytes) {
        return bytes == null ? "-" : bytes.length > 100 ? bytes.length + "B" : new String(bytes, UTF_8);
    }

    @AfterEach
    void stop() {
        if (client != null) {
            client.abandon();
        }
        for (Vxcd node : nodes) {
            node.close();
        }
    }

    void connect(Vxcd... cluster) {
        nodes = cluster;
        client = VxcClient.create(new VxcOptions(Vxcd.endpoints(nodes)).timeoutMs(Wait.HANG_MS));
        of(client.openSession(Wait.HANG_MS));
    }

    Changes watch(WatchTarget target) {
        Changes changes = new Changes();
        of(client.watch(target, changes));
        return changes;
    }
}
