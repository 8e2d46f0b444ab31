package io.bop.vxc;

import static org.junit.jupiter.api.Assertions.assertTrue;

import example.Encrypted;
import example.LocalReads;
import example.Locks;
import example.Maps;
import example.Watching;
import io.bop.vxc.testing.Vxc;
import io.bop.vxc.testing.Vxcd;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.io.UnsupportedEncodingException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The programs of docs/developers/java.md. */
class ExamplesIT {
    @TempDir
    static Path folder;
    private static Vxcd node;

    @BeforeAll
    static void start() {
        node = Vxcd.alone(folder.resolve("data"));
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    private static String output(Runnable program) {
        PrintStream before = System.out;
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        try {
            System.setOut(new PrintStream(out, true, "UTF-8"));
            program.run();
            return out.toString("UTF-8");
        } catch (UnsupportedEncodingException e) {
            throw new IllegalStateException(e);
        } finally {
            System.setOut(before);
        }
    }

    @Test
    void maps() {
        assertTrue(output(() -> Maps.main(new String[] {node.endpoint()})).contains("hello world"));
    }

    @Test
    void locks() {
        assertTrue(output(() -> Locks.main(new String[] {node.endpoint()})).contains("deploying under token"));
    }

    @Test
    void localReads() {
        assertTrue(output(() -> LocalReads.main(new String[] {node.endpoint()})).contains("read from site default"));
    }

    @Test
    void encrypted() {
        String certificates = folder.resolve("certs").toString();
        String token = folder.resolve("shop.token").toString();
        Vxc.run("-q", "cert", "init", certificates);
        try (Vxcd secure = Vxcd.alone(folder.resolve("secure"), "--tls", certificates + "/node")) {
            Vxc.run("-e", secure.endpoint(), "--tls", certificates + "/admin", "user", "add", "shop", "--grant",
                    "write:", "--token-file", token);
            assertTrue(output(() -> Encrypted.main(new String[] {secure.endpoint(), certificates + "/trust", token}))
                    .contains("put over TLS"));
        }
    }

    @Test
    void watching() {
        String output = output(() -> Watching.main(new String[] {node.endpoint()}));
        assertTrue(output.contains("NODE_JOINED node-1, now [node-1]"), output);
    }
}
