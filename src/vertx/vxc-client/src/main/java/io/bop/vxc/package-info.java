/**
 * An asynchronous client for maps, sets, multimaps, counters, locks and watches, which does not need Vert.x. Create one
 * {@link io.bop.vxc.VxcClient} from {@link io.bop.vxc.VxcOptions} and share it between threads. Keys and values are
 * byte arrays, and a call that fails completes with a {@link io.bop.vxc.VxcException}.
 *
 * <p>Locks and watches need a session. This example changes a counter only while it holds a lock:
 *
 * <pre>{@code
 * void nextInvoice() {
 *     try (VxcClient client = VxcClient.create(new VxcOptions("127.0.0.1:7400"))) {
 *         client.openSession(10_000).toCompletableFuture().join();
 *         HeldLock lock = client.lock("invoices").acquire(VxcLock.FOREVER).toCompletableFuture().join().get();
 *         long number = client.counter("invoice").fencedBy(lock).addAndGet(1).toCompletableFuture().join();
 *         System.out.println("invoice " + number);
 *     } // closing the client releases the lock
 * }
 * }</pre>
 */
package io.bop.vxc;
