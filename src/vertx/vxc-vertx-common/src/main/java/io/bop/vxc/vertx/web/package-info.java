/**
 * Keeps the sessions of Vert.x Web in the cluster. {@link io.bop.vxc.vertx.web.BopSessionStore} replaces
 * {@code ClusteredSessionStore} and shares its data, but writes less and merges concurrent changes. The
 * application supplies {@code io.vertx:vertx-web}.
 *
 * <pre>{@code
 * void countVisits(Vertx vertx, Router router) {
 *     SessionHandler sessions = SessionHandler.create(BopSessionStore.create(vertx));
 *     router.route().handler(sessions).handler(request -> {
 *         Integer visits = request.session().get("visits");
 *         request.session().put("visits", visits == null ? 1 : visits + 1);
 *         sessions.flush(request)
 *                 .onSuccess(stored -> request.end())
 *                 .onFailure(failure -> request.fail(BopSessionStore.isConflict(failure) ? 409 : 500, failure));
 *     });
 * }
 * }</pre>
 */
package io.bop.vxc.vertx.web;
