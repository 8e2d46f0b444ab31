package io.bop.vxc.vertx.config;

import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** Starts the processes of a node. Newer options are passed as variables, which older releases of vxcd ignore. */
final class Launcher {
    /** Bounds of the default --memory in MiB: the least that vxcd stays within, and a cache for millions of rows. */
    private static final long MEMORY_MIB_MIN = 64;
    private static final long MEMORY_MIB_MAX = 1024;
    /** The default --memory is the maximum heap divided by this. The heap reflects the container and its operator. */
    private static final int HEAP_DIVISOR = 4;
    private static final File NULL_DEVICE = new File("/dev/null");
    /** Arguments: a process id, how many tenths of a second to wait for its exit, and a directory or "". */
    private static final String CLEANUP = "trap '' HUP INT TERM; read -r line; kill \"$1\"; n=$2;"
            + " while [ -e \"/proc/$1/fd/0\" ] && [ $((n -= 1)) -gt 0 ]; do sleep 0.1; done;"
            + " [ -z \"$3\" ] || rm -rf -- \"$3\"";

    private final ServerConfig config;
    private final NodeFiles files;
    private final Directories directories;
    private Path unpacked; // reused for restarts, because a deployment may have replaced the jar

    Launcher(ServerConfig config, NodeFiles files, Directories directories) {
        this.config = config;
        this.files = files;
        this.directories = directories;
    }

    /** Unpacks the bundled program, if necessary. Call it immediately before {@link #startNode}. */
    void unpack(Consumer<String> warn) throws IOException {
        if (config.bundled() != null && (unpacked == null || !BundledProgram.isTrusted(unpacked))) {
            unpacked = config.bundled().unpack(config.unpackDirectory(), files.programs, directories, warn);
        }
    }

    Process startNode(int port, NodeLog log, Consumer<String> warn) throws IOException {
        String program = unpacked == null ? config.binary() : unpacked.toString();
        List<String> command = new ArrayList<>(
                Arrays.asList(program, "--data", files.data.toString(), "--port", String.valueOf(port)));
        command.addAll(config.options());
        command.addAll(config.arguments());
        ProcessBuilder builder = new ProcessBuilder(command)
                .redirectInput(NULL_DEVICE).redirectErrorStream(true).redirectOutput(output(log, warn));
        Map<String, String> environment = builder.environment();
        environment.keySet().removeIf(name -> !config.inherits(name));
        environment.put("VERTX_CLUSTER_OWNER_LOCK", files.ownerLock.toString());
        // A variable would override the value in a configuration file.
        if (config.arguments().stream().noneMatch(argument -> argument.startsWith("--config"))) {
            environment.putIfAbsent("VERTX_CLUSTER_MEMORY", memoryMib(Runtime.getRuntime().maxMemory()) + "M");
        }
        return start(builder);
    }

    /** On a full disk, only a running node lets the application delete data. */
    private ProcessBuilder.Redirect output(NodeLog log, Consumer<String> warn) {
        try {
            return log.redirect();
        } catch (IOException e) {
            warn.accept("vxcd runs without a log until its next start: cannot create " + Directories.reason(e));
            return ProcessBuilder.Redirect.to(NULL_DEVICE);
        }
    }

    /** The JDK's thread that waits for the process inherits the context class loader, and the node may outlive it. */
    private static Process start(ProcessBuilder builder) throws IOException {
        Thread thread = Thread.currentThread();
        ClassLoader loader = thread.getContextClassLoader();
        thread.setContextClassLoader(null);
        try {
            return builder.start();
        } finally {
            thread.setContextClassLoader(loader);
        }
    }

    /** The default of vxcd, half of the container's memory, would leave too little for the JVM. */
    static long memoryMib(long heapBytes) {
        return Math.max(MEMORY_MIB_MIN, Math.min(MEMORY_MIB_MAX, (heapBytes >> 20) / HEAP_DIVISOR));
    }

    /**
     * Starts a shell that stops the running node and removes a temporary directory when this JVM has exited and so has
     * closed the shell's input. Unlike a shutdown hook, it runs after the hook that closes Vert.x, and after kill -9.
     */
    Process startCleanup() throws IOException {
        return start(new ProcessBuilder("/bin/sh", "-c", CLEANUP, "cleanup", String.valueOf(files.pid()),
                String.valueOf(ManagedServer.STOP_MS_MAX / 100),
                config.isTemporary() ? files.data.getParent().toString() : "")
                .redirectErrorStream(true).redirectOutput(NULL_DEVICE));
    }
}
