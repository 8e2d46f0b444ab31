package io.bop.vxc.junit5;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.util.stream.Stream;

/** Finds the account at the other end of an IPv4 loopback connection, in the socket tables of Linux. */
final class LocalAccounts {
    // Columns of the tables
    private static final int LOCAL = 1;
    private static final int REMOTE = 2;
    private static final int UID = 7;
    private static final int INODE = 9;

    private LocalAccounts() {
    }

    /** Returns whether the accepted connection comes from this JVM's account or from root. */
    static boolean isTrusted(Socket accepted) {
        String near = column(accepted.getLocalAddress(), accepted.getLocalPort());
        String far = column(accepted.getInetAddress(), accepted.getPort());
        // An IPv6 socket lists an IPv4 address last. A closed socket has no inode, and is listed as root's.
        return rows("net/tcp6", "net/tcp")
                .filter(row -> row[LOCAL].endsWith(far) && row[REMOTE].endsWith(near) && !row[INODE].equals("0"))
                .findFirst().filter(row -> row[UID].equals("0") || row[UID].equals(effectiveUid())).isPresent();
    }

    private static String effectiveUid() {
        return rows("status").filter(row -> row[0].equals("Uid:")).findFirst().get()[2];
    }

    private static String column(InetAddress address, int port) {
        int word = ByteBuffer.wrap(address.getAddress()).order(ByteOrder.nativeOrder()).getInt();
        return String.format("%08X:%04X", word, port);
    }

    /** A kernel without IPv6 has no table for it. */
    private static Stream<String[]> rows(String... files) {
        return Stream.of(files).map(file -> Paths.get("/proc/self", file)).filter(Files::exists)
                .flatMap(LocalAccounts::lines).map(line -> line.trim().split("\\s+"));
    }

    private static Stream<String> lines(Path file) {
        try {
            return Files.lines(file, StandardCharsets.ISO_8859_1);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + file, e);
        }
    }
}
