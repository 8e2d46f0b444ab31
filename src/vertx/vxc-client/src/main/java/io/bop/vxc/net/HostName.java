package io.bop.vxc.net;

import io.bop.vxc.Limits;
import java.net.InetAddress;
import java.util.Arrays;
import java.util.Collections;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * Resolves one host name without waiting for the JVM's address cache to expire. Used by one thread at a time.
 *
 * <p>The JVM caches addresses for 30 s and failures for 10 s, which is longer than a session lasts, and only JVM-wide
 * settings change that. However, its cache is case-sensitive and host names are not (RFC 4343). A spelling that has not
 * been used recently therefore reaches the system's resolver, with its hosts file and search domains, which a DNS
 * client of our own would bypass. The spellings are used in rotation, slowly enough that each has left the cache before
 * its next turn.
 *
 * <p>Some hosts files are case-sensitive (musl, {@code jdk.net.hosts.file}), so another spelling could fail, or reach a
 * DNS record that the file overrides. The configured spelling is used until a comparison has ruled that out.
 */
final class HostName {
    private final String name;
    private final Function<String, CompletableFuture<InetAddress[]>> lookUp;
    private final int[] letters; // the positions whose case is varied
    private final int spellingCount; // without the configured one
    private final long intervalMs;
    private int spelling; // a bit for each letter whose case is inverted
    private long nextSpellingMs = Long.MIN_VALUE;
    private boolean caseInsensitive;

    /** @param lookUp blocks, and returns a completed future */
    HostName(String name, Function<String, CompletableFuture<InetAddress[]>> lookUp) {
        this.name = name;
        this.lookUp = lookUp;
        letters = IntStream.range(0, name.length()).filter(i -> isAsciiLetter(name.charAt(i)))
                .limit(name.equalsIgnoreCase("localhost") ? 0 : Limits.RESOLVE_LETTERS_MAX).toArray();
        spellingCount = (1 << letters.length) - 1;
        intervalMs = Math.max(Limits.RESOLVE_REFRESH_MS_MIN, Limits.JVM_ADDRESS_CACHE_MS / Math.max(spellingCount, 1));
    }

    private static boolean isAsciiLetter(char c) {
        return c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z';
    }

    /** Completes the result. It may continue to block afterwards, for the comparison. */
    void resolve(long nowMs, CompletableFuture<InetAddress[]> result) {
        CompletableFuture<InetAddress[]> answer = lookUp.apply(caseInsensitive ? spelling(nowMs) : name);
        answer.thenAccept(result::complete);
        if (!caseInsensitive && spellingCount > 0) {
            CompletableFuture<InetAddress[]> other = lookUp.apply(spelling(nowMs));
            other.thenAccept(result::complete);
            caseInsensitive = !other.isCompletedExceptionally() && (answer.isCompletedExceptionally()
                    || !Collections.disjoint(Arrays.asList(answer.join()), Arrays.asList(other.join())));
        }
        answer.whenComplete((found, failure) -> {
            if (failure != null) {
                result.completeExceptionally(failure);
            }
        });
    }

    private String spelling(long nowMs) {
        if (nowMs >= nextSpellingMs) {
            spelling = spelling % spellingCount + 1;
            nextSpellingMs = nowMs + intervalMs;
        }
        char[] text = name.toCharArray();
        for (int i = 0; i < letters.length; i++) {
            if ((spelling >> i & 1) != 0) {
                text[letters[i]] ^= 'a' ^ 'A';
            }
        }
        return new String(text);
    }
}
