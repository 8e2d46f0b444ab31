package io.bop.vxc.vertx.config;

import java.io.File;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/** Starts the processes of a node. */
final class Launcher {
    /** Bounds of the default --memory in MiB: the least that vxcd stays within, and a cache for millions of rows. */
    private static final long MEMORY_MIB_MIN = 64;
    private static final long MEMORY_MIB_MAX = 1024;
    /** The default --memory is the maximum heap divided by this. The heap reflects the container and its operator. */
    private static final int HEAP_DIVISOR = 4;
    /** The JDK reports ETXTBSY only in the message, whose wording depends on its release. */
    private static final Pattern TEXT_FILE_BUSY = Pattern.compile("error(=|: )26\\b");
    /** Milliseconds for which that error is retried: enough for a forked process to execute on a busy machine. */
    private static final long BUSY_MS_MAX = 5000;
    private static final long BUSY_RETRY_MS = 10;
    private static final File NULL_DEVICE = Platform.nullDevice();
    /** They are meant for the application: a second JVM with its debug port or heap size would fail. */
    private static final String JVM_VARIABLES = "(?i)JAVA_TOOL_OPTIONS|(JDK|OPENJ9|IBM)?_JAVA_OPTIONS";
    /** Names a directory that the portable node removes when it exits after its last owner. */
    private static final String REMOVE_VARIABLE = "VXCD_TEMPORARY_DIRECTORY";
    /** Arguments: a process id, how many tenths of a second to wait for its exit, and a directory. */
    private static final String CLEANUP = "trap '' HUP INT TERM; read -r line; kill \"$1\"; n=$2;"
            + " while [ -e \"/proc/$1/fd/0\" ] && [ $((n -= 1)) -gt 0 ]; do sleep 0.1; done;"
            + " rm -rf -- \"$3\"";

    private final ServerConfig config;
    private final NodeFiles files;
    private final Directories directories;
    // Reused for restarts, because a deployment may have replaced the jar.
    private Path unpacked;
    private List<String> javaCommand;

    Launcher(ServerConfig config, NodeFiles files, Directories directories) {
        this.config = config;
        this.files = files;
        this.directories = directories;
    }

    /** Unpacks the bundled program, if necessary. Call it immediately before {@link #startNode}. */
    void unpack(Consumer<String> warn) throws IOException {
        BundledProgram program = config.bundled() == null ? null : config.bundled().program(config.isPortable());
        if (program == null || unpacked != null && program.isTrusted(unpacked)) {
            return;
        }
        if (config.isPortable()) {
            // Not beside the data: on Windows, others may be able to write there, and a jar in use cannot be removed.
            javaCommand = config.bundled().javaCommand();
            unpacked = program.unpack(config.unpackDirectory(), null, directories, warn);
        } else {
            unpacked = program.unpack(config.unpackDirectory(), files.programs, directories, warn);
        }
    }

    Process startNode(int port, NodeLog log, Consumer<String> warn) throws IOException {
        ProcessBuilder builder = new ProcessBuilder()
                .redirectInput(NULL_DEVICE).redirectErrorStream(true).redirectOutput(output(log, warn));
        Map<String, String> environment = builder.environment();
        environment.keySet().removeIf(name -> !config.inherits(name));
        List<String> command = builder.command();
        if (config.isPortable()) {
            preparePortable(builder);
        } else {
            Collections.addAll(command, unpacked == null ? config.binary() : unpacked.toString(),
                    "--data", files.data.toString());
        }
        Collections.addAll(command, "--port", String.valueOf(port));
        command.addAll(config.options());
        command.addAll(config.arguments());
        environment.put("VERTX_CLUSTER_OWNER_LOCK", files.ownerLock.toString());
        // A variable would override the value in a configuration file.
        if (config.arguments().stream().noneMatch(argument -> argument.startsWith("--config"))) {
            environment.putIfAbsent("VERTX_CLUSTER_MEMORY", memoryMib(Runtime.getRuntime().maxMemory()) + "M");
        }
        return start(builder);
    }

    /**
     * On Windows, the Java launcher converts its arguments to the system's code page, which may lack characters of the
     * user's name. Variables and the working directory are not converted.
     */
    private void preparePortable(ProcessBuilder builder) {
        builder.environment().keySet().removeIf(name -> name.matches(JVM_VARIABLES));
        builder.environment().put(ServerConfig.variableOf("directory"), files.data.toString());
        String jar = unpacked.toString();
        if (jar.contains(File.pathSeparator) || !isInSystemEncoding(jar)) {
            builder.directory(unpacked.getParent().toFile());
            jar = unpacked.getFileName().toString();
        }
        builder.command().addAll(javaCommand);
        if (config.isTemporary()) {
            builder.environment().put(REMOVE_VARIABLE, files.data.getParent().toString());
        }
        Collections.addAll(builder.command(), "-jar", jar);
    }

    private static boolean isInSystemEncoding(String text) {
        String encoding = System.getProperty("sun.jnu.encoding", "US-ASCII");
        return Charset.isSupported(encoding) && Charset.forName(encoding).newEncoder().canEncode(text);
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
            return startWhenWritten(builder);
        } finally {
            thread.setContextClassLoader(loader);
        }
    }

    /**
     * Linux does not execute a file that is open for writing. If another thread starts a process while the program is
     * being unpacked, that process keeps the file open until it has executed its own program.
     */
    private static Process startWhenWritten(ProcessBuilder builder) throws IOException {
        long begunNs = System.nanoTime();
        while (true) {
            try {
                return builder.start();
            } catch (IOException e) {
                if (!TEXT_FILE_BUSY.matcher(String.valueOf(e.getMessage())).find()
                        || System.nanoTime() - begunNs > TimeUnit.MILLISECONDS.toNanos(BUSY_MS_MAX)) {
                    throw e;
                }
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(BUSY_RETRY_MS));
            }
        }
    }

    /** The default of vxcd, half of the container's memory, would leave too little for the JVM. */
    static long memoryMib(long heapBytes) {
        return Math.max(MEMORY_MIB_MIN, Math.min(MEMORY_MIB_MAX, (heapBytes >> 20) / HEAP_DIVISOR));
    }

    /**
     * Starts a shell that stops the running node and removes its temporary directory when this JVM exits and so
     * closes the shell's input. Unlike a shutdown hook, it runs after the hook that closes Vert.x, and after kill -9.
     * The portable node needs none, because it does both itself.
     */
    Process startCleanup() throws IOException {
        return start(new ProcessBuilder("/bin/sh", "-c", CLEANUP, "cleanup", String.valueOf(files.pid()),
                String.valueOf(ManagedServer.STOP_MS_MAX / 100),
                files.data.getParent().toString())
                .redirectErrorStream(true).redirectOutput(NULL_DEVICE));
    }
}
