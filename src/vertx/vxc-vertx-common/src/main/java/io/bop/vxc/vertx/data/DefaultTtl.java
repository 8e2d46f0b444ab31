package io.bop.vxc.vertx.data;

import io.bop.vxc.VxcMap;
import java.util.concurrent.CompletionStage;

/** The map writes that have no explicit TTL. They apply the map's {@code defaultTtlMs}, if it has one. Immutable. */
final class DefaultTtl {
    private final long ttlMs;

    /** @param ttlMs 0 if the entries do not expire */
    DefaultTtl(long ttlMs) {
        this.ttlMs = ttlMs;
    }

    CompletionStage<Void> put(VxcMap map, byte[] key, byte[] value) {
        return ttlMs == 0 ? map.put(key, value) : map.put(key, value, ttlMs);
    }

    CompletionStage<byte[]> getAndPut(VxcMap map, byte[] key, byte[] value) {
        return ttlMs == 0 ? map.getAndPut(key, value) : map.getAndPut(key, value, ttlMs);
    }

    CompletionStage<byte[]> putIfAbsent(VxcMap map, byte[] key, byte[] value) {
        return ttlMs == 0 ? map.putIfAbsent(key, value) : map.putIfAbsent(key, value, ttlMs);
    }

    CompletionStage<byte[]> replace(VxcMap map, byte[] key, byte[] value) {
        return ttlMs == 0 ? map.replace(key, value) : map.replace(key, value, ttlMs);
    }

    CompletionStage<Boolean> replaceIf(VxcMap map, byte[] key, byte[] expected, byte[] value) {
        return ttlMs == 0 ? map.replaceIf(key, expected, value) : map.replaceIf(key, expected, value, ttlMs);
    }
}
