package io.bop.vxc.example;

import io.vertx.core.json.JsonObject;
import java.util.Arrays;
import java.util.Iterator;

/** What the command line says. */
final class Options {
    static final String HELP = String.join(System.lineSeparator(),
            "usage: java -jar example.jar [--endpoints HOST:PORT,...] [--http-port PORT] [--once]",
            "",
            "A clustered Vert.x application; start several instances. Once a second, each instance calls one of",
            "the instances and increments a shared counter. One of them is the leader. Press Ctrl-C to exit.",
            "",
            "  --endpoints HOST:PORT,...  vxcd nodes (default: VERTX_CLUSTER_ENDPOINTS; otherwise the embedded node,",
            "                             or 127.0.0.1:7400 if the jar was built without it)",
            "  --http-port PORT           serve the health checks /readyz and /livez on all interfaces",
            "  --once                     make one call, then exit",
            "  --help                     show this help",
            "",
            "Exit status: 0 success, 1 failure, 2 usage error, 3 no server reachable, 130 interrupted");

    private static final int JOIN_TIMEOUT_MS = 5000; // reports a mistyped --endpoints early
    private static final int PORT_MAX = 65_535;

    /** What is wrong with the command line. */
    static final class UsageException extends Exception {
        private static final long serialVersionUID = 1;

        UsageException(String message) {
            super(message);
        }
    }

    private String endpoints;
    private int httpPort;
    private boolean once;
    private boolean help;

    static Options parse(String... arguments) throws UsageException {
        Options options = new Options();
        Iterator<String> rest = Arrays.asList(arguments).iterator();
        while (rest.hasNext()) {
            String option = rest.next();
            switch (option) {
                case "--endpoints":
                    if (!rest.hasNext()) {
                        throw new UsageException("--endpoints requires a value, such as 127.0.0.1:7400");
                    }
                    options.endpoints = rest.next();
                    break;
                case "--http-port":
                    options.httpPort = parsePort(rest.hasNext() ? rest.next() : "");
                    break;
                case "--once":
                    options.once = true;
                    break;
                case "--help":
                    options.help = true;
                    break;
                default:
                    throw new UsageException("unknown option " + option);
            }
        }
        return options;
    }

    private static int parsePort(String text) throws UsageException {
        if (!text.matches("[1-9][0-9]{0,4}") || Integer.parseInt(text) > PORT_MAX) {
            throw new UsageException("--http-port requires a number from 1 to " + PORT_MAX);
        }
        return Integer.parseInt(text);
    }

    /** Returns 0 if no health checks are served. */
    int httpPort() {
        return httpPort;
    }

    boolean once() {
        return once;
    }

    boolean help() {
        return help;
    }

    /** For the cluster manager, which finds the rest where it always looks. */
    JsonObject config() {
        JsonObject config = new JsonObject().put("clientName", "example");
        return endpoints == null ? config : config.put("endpoints", endpoints).put("joinTimeoutMs", JOIN_TIMEOUT_MS);
    }
}
