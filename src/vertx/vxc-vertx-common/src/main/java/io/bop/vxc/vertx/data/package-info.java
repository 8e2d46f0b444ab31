/**
 * Shared data beyond the Vert.x API: watches, streams, sets, multimaps and fenced writes. The maps, counters and locks
 * of {@code vertx.sharedData()} are a {@link io.bop.vxc.vertx.data.SharedMap}, a
 * {@link io.bop.vxc.vertx.data.SharedCounter} and a {@link io.bop.vxc.vertx.data.FencedLock}. The manager provides
 * {@link io.bop.vxc.vertx.data.SharedSet} and {@link io.bop.vxc.vertx.data.SharedMultimap}. Futures complete on the
 * caller's context.
 *
 * <pre>{@code
 * Future<MapWatch> watchPrices(Vertx vertx) {
 *     return vertx.sharedData().<String, String>getAsyncMap("prices").compose(map ->
 *             SharedMap.of(map).watchEntries(false, change -> System.out.println(change)));
 * }
 *
 * Future<Void> writeUnderLock(Vertx vertx) {
 *     return vertx.sharedData().getLock("pricing").compose(lock ->
 *             ((FencedLock) lock).sharedData().getAsyncMap("prices")
 *                     .compose(prices -> prices.put("tea", "3.20")) // fails if the lock has been lost
 *                     .onComplete(done -> lock.release()));
 * }
 * }</pre>
 */
package io.bop.vxc.vertx.data;
