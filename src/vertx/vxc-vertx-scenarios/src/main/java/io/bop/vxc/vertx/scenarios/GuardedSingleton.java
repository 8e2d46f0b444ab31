package io.bop.vxc.vertx.scenarios;

import io.bop.vxc.vertx.node.Leadership;
import io.vertx.core.AbstractVerticle;
import io.vertx.core.Promise;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * A singleton verticle for several processes. It holds a file lock from its start to the end of its slow stop, so the
 * kernel detects an overlap, and appends "start SESSION TOKEN" or "overlap SESSION TOKEN" to a shared journal.
 */
final class GuardedSingleton extends AbstractVerticle {
    static final String JOURNAL = "journal";
    private static final long STOP_MS = 100;
    /** The most recent instance in this JVM. */
    static volatile GuardedSingleton latest;

    final Leadership leadership;
    volatile boolean running;
    private final Path directory;
    private final long session; // 0 if it was already in doubt
    private FileChannel guard;

    GuardedSingleton(Path directory, long session, Leadership leadership) {
        this.directory = directory;
        this.session = session;
        this.leadership = leadership;
    }

    @Override
    public void start() throws IOException {
        guard = FileChannel.open(directory.resolve("guard"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        boolean alone = (latest == null || !latest.running) && guard.tryLock() != null;
        String line = (alone ? "start " : "overlap ") + session + " " + leadership.fencingToken() + "\n";
        Files.write(directory.resolve(JOURNAL), line.getBytes(StandardCharsets.UTF_8), StandardOpenOption.CREATE,
                StandardOpenOption.APPEND);
        running = true;
        latest = this;
    }

    @Override
    public void stop(Promise<Void> stopped) {
        vertx.setTimer(STOP_MS, timer -> {
            try {
                guard.close();
                running = false;
                stopped.complete();
            } catch (IOException e) {
                stopped.fail(e);
            }
        });
    }
}
