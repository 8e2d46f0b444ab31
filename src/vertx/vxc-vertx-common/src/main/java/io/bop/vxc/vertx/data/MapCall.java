package io.bop.vxc.vertx.data;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.bop.vxc.VxcMap;
import io.bop.vxc.vertx.node.ClusterNode;
import io.bop.vxc.vertx.node.Stages;
import io.vertx.core.VertxException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The requests of one operation on a map, for {@link SharedMap} and {@link SyncMap}. Keys and values run application
 * code when they are encoded, decoded or compared. That happens with the caller's classes and never on the dispatcher:
 * a stage of a {@link Supplier} leaves it to the caller to decode the reply.
 */
final class MapCall {
    /** Attempts of a conditional write. Each failed one means that another write to the entry succeeded. */
    static final int ATTEMPTS_MAX = 100;

    /** A request with a key and a value. */
    interface Write<T> {
        CompletionStage<T> send(VxcMap map, byte[] key, byte[] value);
    }

    private final ClusterNode node;
    private final String name;
    private final Values values;
    private final Classes classes;
    private final Executor caller;
    private Consumer<byte[]> submitted = key -> { };

    /** @param caller runs a task on the caller's context or thread */
    MapCall(ClusterNode node, String name, Values values, Classes classes, Executor caller) {
        this.node = node;
        this.name = name;
        this.values = values;
        this.classes = classes;
        this.caller = caller;
    }

    /** Passes the encoded key to the listener as soon as the operation's first request has been submitted. */
    MapCall onSubmitted(Consumer<byte[]> listener) {
        submitted = listener;
        return this;
    }

    <T> T withClasses(Supplier<T> work) {
        return classes.with(work);
    }

    byte[] encode(Object value) {
        return classes.with(() -> values.encode(value));
    }

    private boolean matches(byte[] stored, byte[] expected) {
        return classes.with(() -> new Equivalence(values).matches(stored, expected));
    }

    <T> CompletionStage<T> send(Function<VxcMap, CompletionStage<T>> request) {
        return node.inSession(client -> request.apply(client.map(name).direct()));
    }

    <T, R> CompletionStage<Supplier<R>> send(Function<VxcMap, CompletionStage<T>> request, Function<T, R> decode) {
        return send(request).thenApply(reply -> () -> decode.apply(reply));
    }

    /** @param decode takes the key's bytes and the reply */
    <T, R> CompletionStage<Supplier<R>> send(Object key, BiFunction<VxcMap, byte[], CompletionStage<T>> request,
            BiFunction<byte[], T, R> decode) {
        byte[] keyBytes = encode(key);
        return submitted(keyBytes, send(map -> request.apply(map, keyBytes), reply -> decode.apply(keyBytes, reply)));
    }

    private <T> CompletionStage<T> submitted(byte[] key, CompletionStage<T> stage) {
        submitted.accept(key);
        return stage;
    }

    <T, R> CompletionStage<Supplier<R>> write(Object key, Object value, Write<T> write,
            BiFunction<byte[], T, R> decode) {
        byte[] bytes = encode(value);
        return send(key, (map, keyBytes) -> write.send(map, keyBytes, bytes), decode);
    }

    /**
     * Sends the write if the entry's value {@linkplain Equivalence matches} the expected one. The server compares
     * bytes, so the write is repeated with the stored bytes if they are another encoding of that value.
     *
     * @param write takes the bytes that the server must find
     */
    CompletionStage<Supplier<Boolean>> ifMatches(Object key, Object expectedValue, Write<Boolean> write) {
        byte[] expected = encode(expectedValue);
        byte[] keyBytes = encode(key);
        return submitted(keyBytes, attempt(keyBytes, expected, expected, write, ATTEMPTS_MAX))
                .thenApply(done -> () -> done);
    }

    private CompletionStage<Boolean> attempt(byte[] key, byte[] expected, byte[] bytes, Write<Boolean> write,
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
