# The client library: a core without I/O, and its socket driver, which runs with or without a thread.
vxc_layer(client
    SOURCES calls.c client.c driver.c keepalive.c self.c
        auth/backoff.c auth/identity.c auth/token_file.c
        connection/endpoint.c connection/epoch.c connection/parked_connections.c connection/path_check.c
        connection/probe.c connection/redirect.c connection/router.c connection/search_pool.c connection/socket.c
        connection/tls.c
        core/core.c core/deferred.c core/denial.c core/hello.c core/input.c core/invariant.c core/lease.c core/lock.c
        core/output.c core/renewal.c core/send_queue.c core/session.c core/time.c core/waiter.c core/window.c
        payload/reply.c payload/reply_copy.c payload/request.c
    LINK vxc_wire vxc_tls vxc_base Threads::Threads)
