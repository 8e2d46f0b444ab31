package io.bop.vxc.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.Limits;
import io.bop.vxc.testing.Jvm;
import io.bop.vxc.testing.Wait;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnJre;
import org.junit.jupiter.api.condition.JRE;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Name resolution behind a model of the JVM's address cache, and behind the real one. */
class HostNameTest {
    private final Map<String, CompletableFuture<InetAddress[]>> cache = new HashMap<>();
    private final Map<String, Long> expiryMs = new HashMap<>();
    private Function<String, String> records = name -> "127.0.0.1"; // null: no such name
    private int queries;
    private long nowMs;

    private CompletableFuture<InetAddress[]> lookUp(String name) {
        if (nowMs >= expiryMs.getOrDefault(name, 0L)) {
            queries++;
            CompletableFuture<InetAddress[]> found = new CompletableFuture<>();
            String address = records.apply(name);
            if (address == null) {
                found.completeExceptionally(new UnknownHostException(name));
            } else {
                Resolver.lookUp(address, found);
            }
            cache.put(name, found);
            expiryMs.put(name, nowMs + (address == null ? 10_000 : 30_000));
        }
        return cache.get(name);
    }

    private String resolve(HostName name) {
        CompletableFuture<InetAddress[]> result = new CompletableFuture<>();
        name.resolve(nowMs, result);
        assertTrue(result.isDone());
        return address(result);
    }

    private static String address(CompletionStage<InetAddress[]> result) {
        return Wait.of(result.handle((found, failure) -> failure == null ? found[0].getHostAddress() : null));
    }

    @ParameterizedTest
    @CsvSource({"vxcd-0.vxcd.test, 250", "Server1, 500", "vxcd1, 2100"})
    void followsEveryChangeWithFewQueries(String host, long withinMs) {
        HostName name = new HostName(host, this::lookUp);
        for (int change = 0; change < 1500; change++) {
            String address = change % 3 == 0 ? null : "127.0.1." + change % 251;
            records = spelling -> spelling.equalsIgnoreCase(host) ? address : null;
            for (long endMs = nowMs + withinMs; nowMs < endMs; nowMs += 50) {
                resolve(name);
            }
            assertEquals(address, resolve(name), "change " + change);
        }
        assertTrue(queries <= 2 + nowMs / Limits.RESOLVE_REFRESH_MS_MIN, queries + " queries");
    }

    @ParameterizedTest
    @CsvSource(value = {"127.0.0.9", "none"}, nullValues = "none")
    void aCaseSensitiveHostsFileKeepsItsPrecedence(String dnsAddress) {
        records = spelling -> spelling.equals("vxcd.test") ? "127.0.0.1" : dnsAddress;
        HostName name = new HostName("vxcd.test", this::lookUp);
        for (; nowMs < 60_000; nowMs += 1000) {
            assertEquals("127.0.0.1", resolve(name));
        }
    }

    @Test
    @DisabledOnJre(value = JRE.JAVA_8, disabledReason = "jdk.net.hosts.file needs Java 9")
    void theDefaultResolverDoesNotWaitForTheCacheOfThisJvm(@TempDir Path directory) throws IOException {
        Files.write(directory.resolve("security"),
                Arrays.asList("networkaddress.cache.ttl=-1", "networkaddress.cache.negative.ttl=-1"));
        Jvm.run(directory, 0, "-Djdk.net.hosts.file=hosts", "-Djava.security.properties=security",
                "-cp", System.getProperty("java.class.path"), Child.class.getName());
    }

    static final class Child {
        private static final String HOST = "vxcd.test";

        public static void main(String[] arguments) throws IOException {
            Stream<String> spellings = Stream.of(""); // this hosts file is case-sensitive, unlike DNS
            for (char c : HOST.toCharArray()) {
                spellings = spellings.flatMap(start -> Stream.of(start + c, start + Character.toUpperCase(c)));
            }
            String aliases = spellings.distinct().collect(Collectors.joining(" "));
            for (String address : new String[] {null, "127.0.1.1", "127.0.1.2", null, "127.0.1.3"}) {
                Files.write(Paths.get("hosts"), Collections.singleton(address == null ? "" : address + " " + aliases));
                Wait.until("the name resolves to " + address,
                        () -> Objects.equals(address, address(Resolver.system().resolve(HOST))));
            }
        }
    }
}
