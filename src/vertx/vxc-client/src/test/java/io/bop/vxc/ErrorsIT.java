package io.bop.vxc;

import static io.bop.vxc.Failure.failure;
import static io.bop.vxc.testing.Wait.of;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.net.TcpTransport;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.wire.Kind;
import io.bop.vxc.wire.Message;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** After an {@link Error} the client either continues or reports that it has failed. */
class ErrorsIT {
    private static final byte[] KEY = {1};
    private static final int VALUE_SIZE = 4_000_000;

    private static Vxcd node;

    @BeforeAll
    static void start(@TempDir Path folder) {
        node = Vxcd.alone(folder.resolve("node"));
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    private static VxcOptions options(String endpoint) {
        return new VxcOptions(endpoint).timeoutMs(Wait.HANG_MS);
    }

    /** Runs in a JVM of its own, and keeps replies until its heap is full. */
    static final class SmallHeap {
        private SmallHeap() {
        }

        public static void main(String[] arguments) {
            try (VxcClient client = VxcClient.create(options(arguments[0]))) {
                long session = of(client.openSession(Wait.HANG_MS));
                VxcMap map = client.map("large");
                List<byte[]> kept = new ArrayList<>();
                try {
                    while (true) {
                        kept.add(of(map.get(KEY)));
                    }
                } catch (VxcException e) {
                    System.out.println(e.error());
                }
                kept.clear();
                System.out.println(of(map.get(KEY)).length);
                System.out.println(of(client.sessionHandle()).session() == session);
            }
        }
    }

    @Test
    void replyThatExceedsTheHeapFailsOnlyItsCall(@TempDir Path folder) throws IOException, InterruptedException {
        try (VxcClient client = VxcClient.create(options(node.endpoint()))) {
            of(client.map("large").put(KEY, new byte[VALUE_SIZE]));
        }
        Path output = folder.resolve("output");
        Process jvm = new ProcessBuilder(Paths.get(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx48m", "-cp", System.getProperty("java.class.path"), SmallHeap.class.getName(), node.endpoint())
                .redirectOutput(output.toFile()).redirectError(ProcessBuilder.Redirect.INHERIT).start();
        try {
            assertTrue(jvm.waitFor(Wait.NEVER_MS, TimeUnit.MILLISECONDS));
        } finally {
            jvm.destroyForcibly();
        }
        assertEquals(Arrays.asList("ENOMEM", String.valueOf(VALUE_SIZE), "true"), Files.readAllLines(output));
    }

    @Test
    void errorsInAListenerAResultAndTheExecutorLeaveTheClientWorking() {
        AtomicBoolean noThread = new AtomicBoolean();
        VxcOptions options = options(node.endpoint()).listener(new ClientListener() {
            @Override
            public void connected(long session) {
                throw new AssertionError("thrown by the test");
            }
        }).executor(task -> {
            if (noThread.get()) {
                throw new OutOfMemoryError("unable to create native thread");
            }
            task.run();
        });
        try (VxcClient client = VxcClient.create(options)) {
            Error error = new StackOverflowError();
            CompletionStage<Object> undecodable = client.submit(
                    new ClientCall<>(client, new Message(Kind.STATUS), new CallMode(Wait.HANG_MS), reply -> {
                        throw error;
                    }));
            assertSame(error, of(undecodable.handle((result, thrown) -> thrown)));
            noThread.set(true);
            assertEquals(1, of(client.counter("survivor").addAndGet(1)));
        }
    }

    @Test
    void unrecoverableErrorFailsTheClientVisibly() {
        AtomicBoolean broken = new AtomicBoolean();
        List<String> notices = new CopyOnWriteArrayList<>();
        VxcOptions options = options(node.endpoint()).transport((address, host) -> {
            if (broken.get()) {
                throw new NoClassDefFoundError("thrown by the test");
            }
            return new TcpTransport().open(address, host);
        }).listener(new ClientListener() {
            @Override
            public void failed(Throwable cause) {
                notices.add(cause.getClass().getSimpleName());
            }

            @Override
            public void sessionLost(long session, String reason) {
                notices.add("lost " + session);
            }
        });
        try (VxcClient client = VxcClient.create(options)) {
            long session = of(client.openSession(Wait.HANG_MS));
            HeldLock lock = of(client.lock("held").acquire(0)).get();
            broken.set(true);
            node.kill();
            try {
                assertEquals(VxcError.EIO, failure(client.counter("c").get()).error());
                assertTrue(of(lock.lost()).contains("NoClassDefFoundError"));
                assertTrue(failure(client.counter("c").get()).getMessage().contains("the client has failed"));
                of(client.shutdown());
                assertEquals(Arrays.asList("NoClassDefFoundError", "lost " + session), notices);
            } finally {
                node.start();
            }
        }
    }
}
