package io.bop.vxc;

import static io.bop.vxc.testing.Wait.of;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.testing.Project;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Against releases that do not enforce the order of a session's writes. */
class ReleasedOrderIT {
    private static final int FORMAT_OF_ORDER = 7;
    private static final int KEYS = 20;
    private static final int ROUNDS = 2000;
    private static final int ROUNDS_PENDING = 300; // their old values exceed the response cache
    private static final int VALUE_SIZE = 10_000;

    /** Removes the value of an earlier round, and puts its own number. */
    private static final class Round {
        final int number;
        final CompletionStage<byte[]> removed;
        final CompletionStage<Void> put;

        Round(VxcMap map, int number) {
            this.number = number;
            removed = map.remove(key(number));
            put = map.put(key(number), ByteBuffer.allocate(VALUE_SIZE).putInt(number).array());
        }
    }

    @Test
    void aContinuousStreamKeepsItsOrder(@TempDir Path directory) throws IOException {
        for (Map.Entry<String, Integer> release : Project.releases().entrySet()) {
            if (release.getValue() < FORMAT_OF_ORDER) {
                check(release.getKey(), Files.createDirectory(directory.resolve(release.getKey())));
            }
        }
    }

    private static void check(String release, Path directory) {
        try (Vxcd server = Vxcd.cluster(Project.releasedPrograms(release), directory, 1)[0];
                VxcClient client = VxcClient.create(new VxcOptions(server.endpoint()).timeoutMs(Wait.HANG_MS))) {
            of(client.openSession(Wait.NEVER_MS));
            VxcMap map = client.map("m");
            int[] stored = new int[KEYS]; // the round of each key's value; 0: none
            Deque<Round> pending = new ArrayDeque<>();
            for (int number = 1; number <= ROUNDS || !pending.isEmpty(); number++) {
                if (number <= ROUNDS) {
                    pending.add(new Round(map, number));
                }
                if (number >= ROUNDS_PENDING) {
                    apply(pending.remove(), stored, release);
                }
            }
            for (int key = 0; key < KEYS; key++) {
                assertEquals(stored[key], roundOf(of(map.get(key(key)))), release + ": key " + key);
            }
            assertTrue(Arrays.stream(stored).anyMatch(round -> round > ROUNDS - KEYS), release + ": no progress");
        }
    }

    private static void apply(Round round, int[] stored, String release) {
        int key = round.number % KEYS;
        if (succeeds(round.removed)) {
            assertEquals(stored[key], roundOf(of(round.removed)), release + ": the remove of round " + round.number);
            stored[key] = 0;
        }
        if (succeeds(round.put)) {
            stored[key] = round.number;
        }
    }

    /** Such a server can accept a write after it has refused an earlier one, which then fails without an effect. */
    private static boolean succeeds(CompletionStage<?> write) {
        try {
            of(write);
            return true;
        } catch (VxcException e) {
            if (e.error() != VxcError.EBUSY || e.isUnknown()) {
                throw e;
            }
            return false;
        }
    }

    private static byte[] key(int round) {
        return String.valueOf(round % KEYS).getBytes(UTF_8);
    }

    private static int roundOf(byte[] value) {
        return value == null ? 0 : ByteBuffer.wrap(value).getInt();
    }
}
