package io.bop.vxc.net;

import java.net.InetAddress;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Resolves host names asynchronously, because a name server may take longer than any deadline. */
public interface Resolver {
    /** Returns at least one address of the host, or fails with the reason why there is none. */
    CompletionStage<InetAddress[]> resolve(String host);

    /**
     * Returns the default resolver. It runs one lookup per name at a time, on a separate thread, and notices a changed
     * address before the JVM's cache expires. Thread-safe.
     */
    static Resolver system() {
        return SystemResolver.INSTANCE;
    }

    /**
     * Never throws: the outcome is the future's.
     *
     * @hidden
     */
    static void lookUp(String host, CompletableFuture<InetAddress[]> found) {
        try {
            found.complete(InetAddress.getAllByName(host));
        } catch (Exception e) {
            found.completeExceptionally(e);
        }
    }
}
