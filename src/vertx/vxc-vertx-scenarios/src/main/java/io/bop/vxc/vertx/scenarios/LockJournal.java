package io.bop.vxc.vertx.scenarios;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.Reader;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/** The file to which each {@link LockWorkload} appends its observations, and the checks of those. */
final class LockJournal implements AutoCloseable {
    final Path file;
    private final Reader reader;
    private final StringBuilder line = new StringBuilder();
    private final Map<String, Integer> counts = new TreeMap<>();
    /** By event and lock name: the token under which each value was written. */
    private final Map<String, TreeMap<Long, Long>> writes = new HashMap<>();

    LockJournal(Path file) throws IOException {
        this.file = Files.createFile(file);
        reader = Files.newBufferedReader(file);
    }

    static void append(Path file, String event, String lock, long token, long value) {
        try {
            Files.write(file, (event + " " + lock + " " + token + " " + value + "\n").getBytes(UTF_8),
                    StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Checks the new lines, and returns the highest value that an acknowledged update has written under the lock. */
    long value(String lock) {
        check();
        TreeMap<Long, Long> updates = writes.get("updated " + lock);
        return updates == null ? 0 : updates.lastKey();
    }

    /** Checks the new lines, and returns how often each event has occurred. */
    Map<String, Integer> check() {
        try {
            for (int next = reader.read(); next >= 0; next = reader.read()) {
                if (next == '\n') {
                    String[] words = line.toString().split(" ");
                    line.setLength(0);
                    check(words[0], words[1], Long.parseLong(words[2]), Long.parseLong(words[3]));
                } else {
                    line.append((char) next);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return counts;
    }

    private void check(String event, String lock, long token, long value) {
        counts.merge(event, 1, Integer::sum);
        assertNotEquals("kept", event, () -> "in nodeLeft, that node still held " + lock + " with token " + token);
        if (event.equals("updated") || event.equals("unfenced")) {
            String write = event + " " + lock + ": value " + value + " with token " + token;
            TreeMap<Long, Long> tokens = writes.computeIfAbsent(event + " " + lock, key -> new TreeMap<>());
            assertNull(tokens.put(value, token), () -> "an update was lost; " + write + " was written twice");
            Map.Entry<Long, Long> before = tokens.lowerEntry(value);
            Map.Entry<Long, Long> after = tokens.higherEntry(value);
            assertTrue((before == null || before.getValue() <= token) && (after == null || after.getValue() >= token),
                    () -> "a former holder wrote after its successor; " + write + " between " + before + ", " + after);
        }
    }

    @Override
    public void close() throws IOException {
        reader.close();
    }
}
