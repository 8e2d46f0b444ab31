package io.bop.vxc.vertx.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OwnershipIT {
    private static final int ROUNDS = 300;
    /** Locks the whole file as a stopping vxcd does, or unlocks it, for each byte that it reads and echoes. */
    private static final String NODE = String.join("\n",
            "import fcntl, os, sys",
            "file = open(sys.argv[1], 'r+')",
            "while command := os.read(0, 1):",
            "    fcntl.lockf(file, fcntl.LOCK_EX if command == b'L' else fcntl.LOCK_UN)",
            "    os.write(1, command)");

    @Test
    void aNodeThatExitsIsNotMistakenForAnotherOwner(@TempDir Path top) throws IOException {
        Path file = top.resolve("data.lock");
        try (Ownership share = new Ownership(file)) {
            Process node = new ProcessBuilder("python3", "-c", NODE, file.toString()).start();
            try {
                for (int round = 0; round < ROUNDS; round++) {
                    send(node, 'L');
                    assertEquals('L', node.getInputStream().read());
                    send(node, 'U');
                    do {
                        assertFalse(share.leave(), "in round " + round);
                    } while (node.getInputStream().available() == 0 && node.isAlive());
                    assertEquals('U', node.getInputStream().read());
                }
            } finally {
                node.destroyForcibly();
            }
        }
    }

    private static void send(Process node, char command) throws IOException {
        node.getOutputStream().write(command);
        node.getOutputStream().flush();
    }
}
