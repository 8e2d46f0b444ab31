package io.bop.vxc.vertx.web.impl;

import java.security.SecureRandom;
import java.util.concurrent.TimeUnit;

/**
 * Generates session ids that show until when they are <i>young</i>. A young id cannot have expired, so if it is
 * unknown, its first write is probably still in flight.
 *
 * <p>An id is random characters, a hyphen, and that time as eight hexadecimal digits of epoch seconds. It has the
 * length of the stock store's id, two characters per requested byte, so it does not grow when the stores regenerate it
 * in turn. Its larger alphabet gives it at least the same entropy. Thread-safe.
 */
final class SessionIds {
    /** An id is generated before its request ends. Proxies commonly give up on a request after this time. */
    static final long YOUTH_MS_MAX = 60_000;

    private static final String ALPHABET = "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ-_";
    private static final int TIME_DIGITS = 8;
    /** Characters. From this length on, six bits per random character make up for the time. */
    private static final int LENGTH_MIN = 28;

    private final SecureRandom random = new SecureRandom();

    String generate(int length, long timeoutMs) {
        byte[] bytes = new byte[Math.max(length, LENGTH_MIN) - 1 - TIME_DIGITS];
        random.nextBytes(bytes);
        StringBuilder id = new StringBuilder();
        for (byte each : bytes) {
            id.append(ALPHABET.charAt(Math.floorMod(each, ALPHABET.length())));
        }
        long youngUntilMs = System.currentTimeMillis() + Math.min(timeoutMs / 2, YOUTH_MS_MAX);
        return id.append(String.format("-%08x", (int) TimeUnit.MILLISECONDS.toSeconds(youngUntilMs))).toString();
    }

    /** The id may come from a forged cookie, or from another store. */
    static boolean isYoung(String id) {
        int start = id.length() - TIME_DIGITS;
        if (id.length() < LENGTH_MIN || id.charAt(start - 1) != '-') {
            return false;
        }
        try {
            return System.currentTimeMillis() < TimeUnit.SECONDS.toMillis(Long.parseLong(id.substring(start), 16));
        } catch (NumberFormatException e) {
            return false;
        }
    }
}
