package io.bop.vxc.vertx.data;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.bop.vxc.VxcMap;
import io.bop.vxc.vertx.impl.Turn;
import io.bop.vxc.vertx.node.Stages;
import io.bop.vxc.vertx.node.Threads;
import io.vertx.core.VertxException;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/** The requests of one operation on a map, for {@link SharedMap} and {@link SyncMap}. */
final class MapCall extends ObjectCall<VxcMap> {
    /** Attempts of a conditional write. Each failed one means that another write to the entry succeeded. */
    static final int ATTEMPTS_MAX = 100;

    private final String name;
    private final Values values;

    MapCall(DataAccess access, String name, Values values, Classes classes) {
        super(access, client -> client.map(name), values::encode, classes);
        this.name = name;
        this.values = values;
    }

    @Override
    Turn describe(Turn turn, byte[] key) {
        return super.describe(turn, key).on(name, key);
    }

    /** Runs a write that may take several requests. The caller's later calls on the key wait until it has finished. */
    <T> CompletionStage<T> series(byte[] key, Function<Turn, CompletionStage<T>> requests) {
        return inTurn(Turn.Kind.SERIES, key, requests);
    }

    <T> CompletionStage<T> contended(byte[] key) {
        return Stages.failed(new VertxException("a conditional write to the map \"" + name + "\", key "
                + Contents.shown(key) + ", had no effect: other clients rewrote the entry during all " + ATTEMPTS_MAX
                + " attempts; retry it", true));
    }

    private boolean matches(byte[] stored, byte[] expected) {
        return withClasses(() -> new Equivalence(values).matches(stored, expected));
    }

    /**
     * Sends the write if the entry's value {@linkplain Equivalence matches} the expected one. The server compares
     * bytes, so the write is repeated with the stored bytes if they are another encoding of that value.
     *
     * @param write takes the bytes that the server must find
     */
    CompletionStage<Supplier<Boolean>> ifMatches(Object key, Object expectedValue, Pair<VxcMap, Boolean> write) {
        byte[] expected = encode(expectedValue);
        byte[] keyBytes = encode(key);
        CompletionStage<Boolean> written = Equivalence.hasOneEncoding(expected)
                ? request(keyBytes, map -> write.send(map, keyBytes, expected))
                : series(keyBytes, turn -> attempt(turn, keyBytes, expected, expected, write, ATTEMPTS_MAX));
        return written.thenApply(done -> () -> done);
    }

    /** Values are not compared on the caller's context, which may be blocked in a call that waits for this one. */
    private CompletionStage<Boolean> attempt(Turn turn, byte[] key, byte[] expected, byte[] bytes,
            Pair<VxcMap, Boolean> write, int left) {
        return send(turn, map -> write.send(map, key, bytes)).thenCompose(done -> {
            if (done) {
                return completedFuture(true);
            }
            return send(turn, map -> map.get(key)).thenComposeAsync(stored -> {
                if (stored == null || !matches(stored, expected)) {
                    return completedFuture(false);
                }
                return left > 1 ? attempt(turn, key, expected, stored, write, left - 1) : contended(key);
            }, Threads::compute);
        });
    }
}
