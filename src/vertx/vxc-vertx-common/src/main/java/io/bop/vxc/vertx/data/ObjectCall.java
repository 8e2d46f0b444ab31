package io.bop.vxc.vertx.data;

import io.bop.vxc.DataHandle;
import io.bop.vxc.Entry;
import io.bop.vxc.Page;
import io.bop.vxc.VxcClient;
import io.bop.vxc.vertx.impl.Turn;
import io.bop.vxc.vertx.node.Contexts;
import io.bop.vxc.vertx.node.Stages;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.streams.ReadStream;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The requests of one operation on a map, set or multimap. Keys and values run application code when they are encoded,
 * decoded or compared. That happens with the caller's classes and never on the dispatcher: a stage of a
 * {@link Supplier} leaves it to the caller to decode the reply.
 *
 * @param <H> the client's handle of the object
 */
class ObjectCall<H extends DataHandle<H>> {
    /** A request with a key and a value. */
    interface Pair<H, T> {
        CompletionStage<T> send(H handle, byte[] key, byte[] value);
    }

    private final DataAccess access;
    private final Function<VxcClient, H> handle;
    private final Function<Object, byte[]> encoder;
    private final Classes classes;
    private Consumer<byte[]> submitted = key -> { };
    private long encodedBytes;

    ObjectCall(DataAccess access, Function<VxcClient, H> handle, Function<Object, byte[]> encoder, Classes classes) {
        this.access = access;
        this.handle = handle;
        this.encoder = encoder;
        this.classes = classes;
    }

    /** Converts a size for the Vert.x API. */
    static Integer count(long size) {
        return (int) Math.min(size, Integer.MAX_VALUE);
    }

    <T> T withClasses(Supplier<T> work) {
        return classes.with(work);
    }

    byte[] encode(Object value) {
        byte[] bytes = classes.with(() -> encoder.apply(value));
        encodedBytes += bytes.length;
        return bytes;
    }

    boolean isFenced() {
        return access.isFenced();
    }

    // ---- requests ----

    /** Passes the encoded key, or null, to the listener once the operation's first request has been submitted. */
    void onSubmitted(Consumer<byte[]> listener) {
        submitted = listener;
    }

    Turn describe(Turn turn, byte[] key) {
        return turn.holding(encodedBytes);
    }

    /**
     * See {@link DataAccess#inTurn}.
     *
     * @param key {@code null} for a call on the whole object
     */
    <T> CompletionStage<T> inTurn(Turn.Kind kind, byte[] key, Function<Turn, CompletionStage<T>> requests) {
        return access.inTurn(kind, turn -> describe(turn, key), turn -> {
            CompletionStage<T> stage = requests.apply(turn);
            submitted.accept(key);
            return stage;
        });
    }

    <T> CompletionStage<T> inTurn(byte[] key, Function<Turn, CompletionStage<T>> request) {
        return inTurn(access.kind(), key, request);
    }

    /** Sends a request of a call whose turn has come. */
    <T> CompletionStage<T> send(Turn turn, Function<H, CompletionStage<T>> request) {
        return access.send(turn, handle, request);
    }

    /** @param key {@code null} for a call on the whole object */
    <T> CompletionStage<T> request(byte[] key, Function<H, CompletionStage<T>> request) {
        return inTurn(key, turn -> send(turn, request));
    }

    /** @param decode takes the key's bytes and the reply */
    <T, R> CompletionStage<Supplier<R>> send(Object key, BiFunction<H, byte[], CompletionStage<T>> request,
            BiFunction<byte[], T, R> decode) {
        byte[] keyBytes = encode(key);
        return request(keyBytes, to -> request.apply(to, keyBytes))
                .thenApply(reply -> () -> decode.apply(keyBytes, reply));
    }

    <T, R> CompletionStage<Supplier<R>> send(Object key, Object value, Pair<H, T> request,
            BiFunction<byte[], T, R> decode) {
        byte[] bytes = encode(value);
        return send(key, (to, keyBytes) -> request.send(to, keyBytes, bytes), decode);
    }

    // ---- results on the caller's context ----

    /** The future also fails with what the operation throws. */
    <T> Future<T> run(Supplier<CompletionStage<Supplier<T>>> operation) {
        return Contexts.future(access.node, Stages.of(operation), this::withClasses);
    }

    <T, R> Future<R> run(Function<H, CompletionStage<T>> request, Function<T, R> decode) {
        return run(() -> request(null, request).thenApply(reply -> () -> decode.apply(reply)));
    }

    <T, R> Future<R> run(Object key, BiFunction<H, byte[], CompletionStage<T>> request,
            BiFunction<byte[], T, R> decode) {
        return run(() -> send(key, request, decode));
    }

    /** @param scan requests the page at a cursor; {@code null} is the first */
    <T> ReadStream<T> stream(BiFunction<H, byte[], CompletionStage<Page>> scan, Function<Entry, T> decode) {
        Context context = access.node.vertx().getOrCreateContext();
        Contexts.continueOn(access.node, context);
        return new ScanStream<>(context,
                cursor -> request(null, to -> scan.apply(to, cursor)), row -> withClasses(() -> decode.apply(row)));
    }
}
