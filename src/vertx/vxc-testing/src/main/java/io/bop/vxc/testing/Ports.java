package io.bop.vxc.testing;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Reserves TCP ports against concurrent test JVMs. A reservation is a UDP socket bound to the same port number, so it
 * applies to all users and ends with its JVM.
 */
public final class Ports {
    // Below the kernel's ephemeral range and the range of tests/lib/ports.py.
    private static final int FIRST = 13_000;
    private static final int COUNT = 7000;
    private static final Map<Integer, DatagramSocket> RESERVED = new ConcurrentHashMap<>();

    private Ports() {
    }

    /** Returns an unused port that stays reserved until the JVM exits. */
    public static int reserve() {
        int start = ThreadLocalRandom.current().nextInt(COUNT); // avoids ports that another JVM just released
        for (int i = 0; i < COUNT; i++) {
            int port = FIRST + (start + i) % COUNT;
            if (tryLock(port) && isUnused(port)) {
                return port;
            }
        }
        throw new IllegalStateException("no port is free");
    }

    /** Reserves a port that an upstream suite hard-codes, waiting for other instances of the suite to finish. */
    public static void lock(int port) {
        Wait.until("port " + port + " is released", Wait.NEVER_MS, () -> tryLock(port));
    }

    public static void unlock(int port) {
        DatagramSocket reservation = RESERVED.remove(port);
        if (reservation != null) {
            reservation.close();
        }
    }

    private static boolean tryLock(int port) {
        try {
            RESERVED.put(port, new DatagramSocket(new InetSocketAddress("127.0.0.1", port)));
            return true;
        } catch (IOException inUse) {
            return false;
        }
    }

    private static boolean isUnused(int port) {
        try {
            new ServerSocket(port).close();
            return true;
        } catch (IOException inUse) {
            return false;
        }
    }
}
