package io.bop.vxc;

import static io.bop.vxc.testing.Wait.of;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.testing.Authority;
import io.bop.vxc.testing.Proxy;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A connection lives on while its keys are replaced. A JVM of its own asks for new ones after 64 KiB, once as the
 * client and once as the server. Not both at once: a server's socket of the JDK that is read and written by two threads
 * may then use keys that its client does not have.
 */
class NewKeysIT {
    private static final String OFTEN = "jdk.tls.keyLimits=AES/GCM/NoPadding KeyUpdate 2^16,"
            + " ChaCha20-Poly1305 KeyUpdate 2^16\n";
    private static final int ROUNDS = 100;

    @TempDir
    private Path folder;
    private Authority authority;
    private Vxcd node;
    private Process jvm;

    @BeforeEach
    void start() {
        authority = new Authority(folder.resolve("ca"));
        node = Vxcd.alone(folder.resolve("data"));
    }

    @AfterEach
    void stop() {
        node.close();
        if (jvm != null) {
            jvm.destroyForcibly();
        }
    }

    @Test
    void theClientAsks() throws IOException {
        try (Proxy tls = tls(authority.issue("DNS:node.vxc.internal"), node.endpoint())) {
            String said = run("client", tls.endpoint(), authority.trusting().toString());
            Wait.until("it has ended", () -> !jvm.isAlive());
            assertEquals(0, jvm.exitValue(), () -> said(said));
            assertUpdated(said);
        }
    }

    @Test
    void theServerAsks() throws IOException {
        Path issued = authority.issue("DNS:node.vxc.internal");
        String said = run("server", node.endpoint(), issued.toString());
        Path endpoint = issued.resolve("endpoint");
        Wait.until("it listens", () -> Files.exists(endpoint));
        load(new String(Files.readAllBytes(endpoint), UTF_8), authority.trusting());
        assertUpdated(said);
    }

    private Proxy tls(Path issued, String target) {
        return new Proxy(authority.sockets(issued), 0, target, Proxy.Cut.NEVER);
    }

    /** Returns the file with what it says. */
    private String run(String... arguments) throws IOException {
        Path settings = Files.write(folder.resolve("security"), OFTEN.getBytes(UTF_8));
        Path said = folder.resolve("said");
        ProcessBuilder builder = new ProcessBuilder(System.getProperty("java.home") + "/bin/java",
                "-Djava.security.properties=" + settings, "-Djavax.net.debug=ssl:handshake",
                "-cp", System.getProperty("java.class.path"), NewKeysIT.class.getName());
        Collections.addAll(builder.command(), arguments);
        jvm = builder.redirectErrorStream(true).redirectOutput(said.toFile()).start();
        return said.toString();
    }

    private static String said(String file) {
        try {
            return new String(Files.readAllBytes(Paths.get(file)), UTF_8);
        } catch (IOException e) {
            return e.toString();
        }
    }

    private static void assertUpdated(String file) {
        int count = said(file).split("Produced KeyUpdate post-handshake message", -1).length - 1;
        assertTrue(count > 10, count + " times");
    }

    /** Values back and forth, on one connection. */
    private static void load(String endpoint, Path trusted) {
        List<String> breaks = new CopyOnWriteArrayList<>();
        ClientListener listener = new ClientListener() {
            @Override
            public void disconnected(String reason) {
                breaks.add(reason);
            }
        };
        byte[] key = "k".getBytes(UTF_8);
        try (VxcClient client = VxcClient.create(new VxcOptions(endpoint).onlyGivenEndpoints().timeoutMs(Wait.HANG_MS)
                .tls(trusted.toString()).listener(listener))) {
            for (int i = 0; i < ROUNDS; i++) {
                byte[] value = new byte[20_000 + i];
                of(client.map("m").put(key, value));
                assertEquals(value.length, of(client.map("m").get(key)).length);
            }
            assertEquals(Collections.emptyList(), breaks);
        }
    }

    /** The other JVM. */
    public static void main(String[] arguments) throws IOException {
        Path files = Paths.get(arguments[2]);
        if (arguments[0].equals("client")) {
            load(arguments[1], files);
            return;
        }
        try (Proxy tls = new Proxy(new Authority(files.getParent()).sockets(files), 0, arguments[1], Proxy.Cut.NEVER)) {
            Path written = Files.write(files.resolve("written"), tls.endpoint().getBytes(UTF_8));
            Files.move(written, files.resolve("endpoint"));
            System.in.read(); // until the test has ended
        }
    }
}
