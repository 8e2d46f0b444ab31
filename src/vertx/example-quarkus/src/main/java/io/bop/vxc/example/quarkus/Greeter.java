package io.bop.vxc.example.quarkus;

import io.quarkus.vertx.ConsumeEvent;
import jakarta.enterprise.context.ApplicationScoped;

/** Replies to event bus requests from any instance. */
@ApplicationScoped
public class Greeter {
    private final long process = ProcessHandle.current().pid();

    @ConsumeEvent(value = "greeter", local = false) // local is what Quarkus takes otherwise
    public String greet(String name) {
        return "hello " + name + ", this is process " + process;
    }
}
