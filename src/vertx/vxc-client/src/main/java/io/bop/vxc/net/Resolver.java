package io.bop.vxc.net;

import java.net.InetAddress;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Resolves host names asynchronously, because a name server may take longer than any deadline. */
public interface Resolver {
    /** Returns at least one address of the host, or fails with the reason why there is none. */
    CompletionStage<InetAddress[]> resolve(String host);

    /**
     * Numbers at once, names on a thread of their own; one at a time per name, however many clients ask. Thread-safe.
     */
    static Resolver system() {
        return SystemResolver.INSTANCE;
    }

    /** Never throws: the outcome is the future's. */
    static void lookUp(String host, CompletableFuture<InetAddress[]> found) {
        try {
            found.complete(InetAddress.getAllByName(host));
        } catch (Exception e) {
            found.completeExceptionally(e);
        }
    }
}
