package io.bop.vxc.vertx.data;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.bop.vxc.VxcMap;
import io.bop.vxc.vertx.node.Stages;
import io.vertx.core.VertxException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/** The requests of one operation on a map, for {@link SharedMap} and {@link SyncMap}. */
final class MapCall extends ObjectCall<VxcMap> {
    /** Attempts of a conditional write. Each failed one means that another write to the entry succeeded. */
    static final int ATTEMPTS_MAX = 100;

    private final String name;
    private final Values values;
    private final Executor caller;

    /** @param caller runs a task on the caller's context or thread */
    MapCall(DataAccess access, String name, Values values, Classes classes, Executor caller) {
        super(access, client -> client.map(name), values::encode, classes);
        this.name = name;
        this.values = values;
        this.caller = caller;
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
        return submitted(keyBytes, attempt(keyBytes, expected, expected, write, ATTEMPTS_MAX))
                .thenApply(done -> () -> done);
    }

    private CompletionStage<Boolean> attempt(byte[] key, byte[] expected, byte[] bytes, Pair<VxcMap, Boolean> write,
            int left) {
        return send(map -> write.send(map, key, bytes)).thenCompose(done -> {
            if (done || Equivalence.hasOneEncoding(expected)) {
                return completedFuture(done);
            }
            return send(map -> map.get(key)).thenComposeAsync(stored -> {
                if (stored == null || !matches(stored, expected)) {
                    return completedFuture(false);
                }
                return left > 1
                        ? attempt(key, expected, stored, write, left - 1)
                        : Stages.failed(new VertxException("a conditional write to the map \"" + name + "\", key "
                                + Contents.shown(key) + ", had no effect: other clients rewrote the entry during all "
                                + ATTEMPTS_MAX + " attempts; retry it", true));
            }, caller);
        });
    }
}
