package io.bop.vxc.cli;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.File;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Paths;

/**
 * Runs a process, and passes on the signals that this JVM receives.
 *
 * <p>Java can send only SIGTERM and SIGKILL, so a shell sends the signals whose names it reads from a pipe. If the JVM
 * is killed, the pipe closes and the shell kills the process too. Without a shell, every signal becomes SIGTERM.
 */
final class SignalRelay {
    /** The JVM reserves SIGQUIT and SIGUSR2. */
    private static final String[] SIGNALS = {"HUP", "INT", "TERM", "USR1"};
    private static final String RELAY = "trap '' HUP INT QUIT TERM USR1; read -r pid || exit;"
            + " while read -r name; do kill -s \"$name\" \"$pid\"; done; kill -s KILL \"$pid\"";

    // Guarded by this.
    private Process process;
    private Process shell; // null: there is none

    /** Returns the exit status, which is 128 plus its number if a signal ended the process. */
    int run(ProcessBuilder builder) throws IOException, InterruptedException {
        Process started = start(builder);
        int status = started.waitFor();
        stopShell();
        return status;
    }

    /** A signal that arrives meanwhile waits for the monitor. */
    private synchronized Process start(ProcessBuilder builder) throws IOException {
        for (String name : SIGNALS) {
            handle(name);
        }
        try { // first, so that the process is guarded as soon as it has an id
            shell = new ProcessBuilder("/bin/sh", "-c", RELAY, "vxc-signals")
                    .redirectErrorStream(true).redirectOutput(new File("/dev/null")).start();
        } catch (IOException e) {
            shell = null;
        }
        process = builder.start();
        try {
            writeToShell(String.valueOf(pid(process)));
        } catch (ReflectiveOperationException e) {
            shell = null; // it exits with the JVM
        }
        return process;
    }

    /** Returns false if there is no shell. */
    private boolean writeToShell(String line) {
        if (shell == null) {
            return false;
        }
        try {
            shell.getOutputStream().write((line + "\n").getBytes(ISO_8859_1));
            shell.getOutputStream().flush();
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    private synchronized void stopShell() throws InterruptedException {
        if (shell != null) {
            shell.destroyForcibly().waitFor();
        }
    }

    private synchronized void relay(String name) throws IOException {
        // The terminal sends Ctrl-C to the process too, and a second one could abort its cleanup.
        if (process == null || !process.isAlive() || name.equals("INT") && isInForeground()) {
            return;
        }
        if (!writeToShell(name)) {
            process.destroy();
        }
    }

    /** Compares the fields pgrp and tpgid; see proc(5). */
    private static boolean isInForeground() throws IOException {
        String stat = new String(Files.readAllBytes(Paths.get("/proc/self/stat")), ISO_8859_1);
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ");
        return fields[2].equals(fields[5]);
    }

    /** Uses reflection, because javac --release 8 hides sun.misc. Under nohup, SIGHUP stays ignored. */
    private void handle(String name) {
        try {
            Class<?> signal = Class.forName("sun.misc.Signal");
            Class<?> handler = Class.forName("sun.misc.SignalHandler");
            Object relay = Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {handler},
                    (proxy, method, arguments) -> {
                        if (method.getDeclaringClass() == Object.class) {
                            return method.invoke(this, arguments);
                        }
                        relay(name);
                        return null;
                    });
            signal.getMethod("handle", signal, handler)
                    .invoke(null, signal.getConstructor(String.class).newInstance(name), relay);
        } catch (ReflectiveOperationException e) {
            // With -Xrs or without jdk.unsupported, the signal ends the JVM, and the shell kills the process.
        }
    }

    private static long pid(Process process) throws ReflectiveOperationException {
        try {
            return (Long) Process.class.getMethod("pid").invoke(process);
        } catch (NoSuchMethodException e) { // Java 8
            Field pid = process.getClass().getDeclaredField("pid");
            pid.setAccessible(true);
            return pid.getInt(process);
        }
    }
}
