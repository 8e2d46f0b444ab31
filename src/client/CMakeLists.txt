# The client of a cluster: an I/O-free core, and what drives it over a socket, with or without a thread.
vxc_layer(client
    SOURCES calls.c client.c core.c core_denial.c core_held.c core_hello.c core_input.c core_invariant.c
        core_lease.c core_lock.c core_output.c core_renewal.c core_send.c core_session.c core_time.c
        core_waiter.c core_window.c denial.c driver.c endpoint.c
        epoch.c identity.c keeper.c kept.c parking.c path_check.c redirect.c reply.c reply_copy.c
        request.c router.c scout.c self.c socket.c token_file.c tunnel.c
    LINK vxc_wire vxc_tls vxc_base Threads::Threads)
