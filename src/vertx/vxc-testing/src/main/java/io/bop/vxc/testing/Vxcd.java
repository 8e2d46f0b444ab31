package io.bop.vxc.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/** A real node: a vxcd process with its folder, on a port of its own. */
public final class Vxcd implements AutoCloseable {
    private static final String LOCALHOST = "127.0.0.1";

    public final long id;
    public final int port;
    private final String host;
    private final Path folder;
    private final List<String> options;
    private Path programs = Project.programs();
    private Process process;

    private Vxcd(Path folder, long id, String host, int port, String... options) {
        this.folder = folder;
        this.id = id;
        this.host = host;
        this.port = port;
        this.options = Arrays.asList(options);
    }

    /** Started, alone, on a free port. */
    public static Vxcd alone(Path folder, String... options) {
        Vxcd node = new Vxcd(folder, 1, LOCALHOST, freePorts(1)[0], options);
        node.start();
        return node;
    }

    /**
     * Started, alone, where only those find it who are told {@link #endpoint}: to its clients it names
     * {@link #namedEndpoint}, and a {@link Proxy} may be there.
     */
    public static Vxcd hidden(Path folder) {
        int port = freePorts(1)[0];
        Vxcd node = new Vxcd(folder, 1, "127.0.0.2", port, "--initial-cluster", "1=localhost:" + port);
        node.start();
        return node;
    }

    /** Not started yet, alone, on that port. */
    public static Vxcd on(Path folder, int port) {
        return new Vxcd(folder, 1, LOCALHOST, port);
    }

    /** Not started yet. It joins the cluster at these endpoints. */
    static Vxcd joining(Path folder, long id, String endpoints, String... options) {
        List<String> all = new ArrayList<>(Arrays.asList("--join", endpoints));
        all.addAll(Arrays.asList(options));
        return new Vxcd(folder, id, LOCALHOST, freePorts(1)[0], all.toArray(new String[0]));
    }

    /** Started, as one cluster. */
    public static Vxcd[] cluster(Path folder, int count, String... options) {
        return cluster(Project.programs(), folder, count, options);
    }

    /** The same with the vxcd in another directory. */
    public static Vxcd[] cluster(Path programs, Path folder, int count, String... options) {
        int[] ports = freePorts(count);
        StringBuilder initial = new StringBuilder();
        for (int i = 0; i < count; i++) {
            initial.append(i == 0 ? "" : ",").append(i + 1).append("=127.0.0.1:").append(ports[i]);
        }
        Vxcd[] nodes = new Vxcd[count];
        for (int i = 0; i < count; i++) {
            String[] all = Arrays.copyOf(options, options.length + 2);
            all[options.length] = "--initial-cluster";
            all[options.length + 1] = initial.toString();
            nodes[i] = new Vxcd(folder.resolve(String.valueOf(i + 1)), i + 1, LOCALHOST, ports[i], all);
            nodes[i].start(programs);
        }
        return nodes;
    }

    /** Replaces a {@link #cluster} with one that is restored from the snapshot, on the same ports. */
    public static void restore(Path snapshot, Vxcd... nodes) {
        Arrays.stream(nodes).forEach(Vxcd::kill);
        for (Vxcd node : nodes) {
            Directories.remove(node.folder);
            Vxc.run("-q", "snapshot", "restore", snapshot.toString(), "--data", node.folder.toString(),
                    "--node-id", String.valueOf(node.id),
                    "--initial-cluster", node.options.get(node.options.indexOf("--initial-cluster") + 1));
        }
        Arrays.stream(nodes).forEach(Vxcd::start);
    }

    /** Unused ports that stay reserved until the JVM exits. */
    public static int[] freePorts(int count) {
        return IntStream.generate(Ports::reserve).limit(count).toArray();
    }

    public String endpoint() {
        return host + ":" + port;
    }

    /** Starts a proxy on the port that a {@linkplain #hidden hidden} node advertises. */
    public Proxy proxy() {
        return new Proxy(port, endpoint(), Proxy.Cut.NEVER);
    }

    /** Where a hidden one says it is. */
    public String namedEndpoint() {
        return LOCALHOST + ":" + port;
    }

    public static String endpoints(Vxcd... nodes) {
        List<String> all = new ArrayList<>();
        for (Vxcd node : nodes) {
            all.add(node.endpoint());
        }
        return String.join(",", all);
    }

    /** Starts the vxcd in this directory, now and on later restarts. */
    public void start(Path directory) {
        programs = directory;
        start();
    }

    /** Starts it, again if need be, and waits until it is ready. */
    public void start() {
        Path log = folder.resolveSibling(folder.getFileName() + ".log");
        List<String> command = new ArrayList<>(Arrays.asList(programs.resolve("vxcd").toString(),
                "--data", folder.toString(), "--node-id", String.valueOf(id),
                "--host", host, "--port", String.valueOf(port)));
        command.addAll(options);
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile());
        builder.environment().keySet().removeIf(name -> name.startsWith("VERTX_CLUSTER_"));
        try {
            process = builder.start();
        } catch (IOException e) {
            throw new UncheckedIOException("build vxcd first (tools/up --build-only)", e);
        }
        Wait.until("vxcd is ready", () -> {
            boolean runs = process.isAlive(); // looked at first: what it says in the end is in the log then
            String said = read(log);
            if (!runs) {
                throw new IllegalStateException("vxcd has ended: " + said);
            }
            return said.contains("ready in");
        });
    }

    private static String read(Path log) {
        try {
            return new String(Files.readAllBytes(log), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public boolean isRunning() {
        return process.isAlive();
    }

    /** As a power cut of the process: signal 9. */
    public void kill() {
        process.destroyForcibly();
        try {
            if (!process.waitFor(Wait.HANG_MS, TimeUnit.MILLISECONDS)) {
                throw new IllegalStateException("vxcd does not end");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Ends it in good order, and waits: kill -TERM. */
    public void stop() {
        Signals.send(process, "TERM");
        Wait.until("vxcd has ended", () -> !process.isAlive());
    }

    /** Stops its process from running, and lets it go on: kill -STOP, kill -CONT. */
    public void signal(String name) {
        Signals.send(process, name);
    }

    @Override
    public void close() {
        if (process != null) {
            kill();
        }
    }
}
