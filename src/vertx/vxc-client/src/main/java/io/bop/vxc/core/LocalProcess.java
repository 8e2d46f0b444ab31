package io.bop.vxc.core;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Paths;
import java.util.concurrent.Callable;

/**
 * The program, host and process id that a hello reports, so that an operator can find this JVM. What cannot be
 * determined is empty or 0, and the server then shows the client name and the peer address.
 *
 * <p>It uses no DNS lookup, which can block for seconds, and never includes the program's arguments, which can contain
 * secrets.
 */
final class LocalProcess {
    static final byte[] PROGRAM = text(LocalProcess::program);
    static final byte[] HOST = text(LocalProcess::host);
    static final long PID = pid();

    private LocalProcess() {
    }

    /**
     * Returns the name of the jar, source file or main class.
     *
     * @param command the property {@code sun.java.command}, in which spaces also separate the arguments
     */
    static String programOf(String command, String classPath) {
        if (classPath.endsWith(".jar") && command.startsWith(classPath)) {
            return fileName(classPath);
        }
        String[] words = command.split(" ", 3);
        if (words[0].contains("com.sun.tools.javac.launcher.") && words.length > 1) {
            return fileName(words[1]);
        }
        String main = fileName(words[0]);
        return main.endsWith(".jar") ? main : main.substring(main.lastIndexOf('.') + 1);
    }

    private static String fileName(String path) {
        return path.substring(Math.max(path.lastIndexOf('/'), path.lastIndexOf('\\')) + 1);
    }

    private static String program() throws IOException {
        String command = System.getProperty("sun.java.command");
        return command != null
                ? programOf(command, System.getProperty("java.class.path", ""))
                : read("/proc/self/comm");
    }

    private static String host() {
        try {
            return read("/proc/sys/kernel/hostname");
        } catch (IOException notLinux) {
            return System.getenv().getOrDefault("COMPUTERNAME", System.getenv().getOrDefault("HOSTNAME", ""));
        }
    }

    private static long pid() {
        try {
            Class<?> handle = Class.forName("java.lang.ProcessHandle");
            return (Long) handle.getMethod("pid").invoke(handle.getMethod("current").invoke(null));
        } catch (ReflectiveOperationException | RuntimeException java8) {
            try {
                return Long.parseLong(Files.readSymbolicLink(Paths.get("/proc/self")).toString());
            } catch (IOException | RuntimeException notLinux) {
                return 0;
            }
        }
    }

    private static String read(String path) throws IOException {
        return new String(Files.readAllBytes(Paths.get(path)), StandardCharsets.UTF_8).trim();
    }

    private static byte[] text(Callable<String> source) {
        try {
            return source.call().getBytes(StandardCharsets.UTF_8);
        } catch (Exception unavailable) {
            return new byte[0];
        }
    }
}
