package io.bop.vxc.vertx.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * This process and the programs that started it, according to /proc. Without /proc, all answers are negative.
 *
 * <p>A <em>launcher</em> is a program that only starts another: an init, an entry script or a wrapper. A process is the
 * main one of a container or service if there are only launchers between it and the top.
 */
final class ProcessTree {
    private static final Pattern LAUNCHER = Pattern.compile("(ba|da|a|k|mk|z)?sh|busybox|(docker-|podman-|dumb-)?init"
            + "|tini(-.*)?|catatonit|s6-.*|runit|runsv(dir)?|supervisord|su|sudo|runuser|timeout|time|flock");
    /** These also run servers and IDEs, so they are launchers only with a script file and a single thread. */
    private static final Pattern INTERPRETER = Pattern.compile("(python|perl)[0-9.]*");
    private static final Pattern TEST_RUNNER = Pattern.compile("bats(-.*)?|py[.]?test|tox|prove");
    /** As process 1, these give their child a new session. */
    private static final Pattern SESSION_STARTER = Pattern.compile("(dumb-)?init|runit|runsvdir|su|sudo|runuser");
    /** The parents of a container's main process if it shares the process ids of the host. */
    private static final Pattern ENGINE = Pattern.compile("containerd-shim.*|conmon");

    private final Path proc;
    /** This process, followed by its ancestors for as long as they are launchers. */
    private final List<Entry> chain = new ArrayList<>();

    /** @param root the root directory, which tests replace */
    ProcessTree(Path root) {
        proc = root.resolve("proc");
        Entry next = read("self");
        while (next != null && (chain.isEmpty() || next.isLauncher())) {
            chain.add(next);
            next = read(next.parent);
        }
    }

    /** Whether this process has a controlling terminal, even if its input and output are redirected. */
    boolean hasTerminal() {
        return !chain.isEmpty() && chain.get(0).hasTerminal;
    }

    boolean isProcess1() {
        return !chain.isEmpty() && chain.get(0).pid.equals("1");
    }

    /** Returns the command line of the parent process, or an empty string. */
    String parentCommand() {
        Entry parent = chain.isEmpty() ? null : read(chain.get(0).parent);
        return parent == null ? "" : String.join(" ", parent.arguments);
    }

    /** Whether this is the main process of the container that it is known to run in. */
    boolean isMainOfContainer() {
        if (chain.isEmpty()) {
            return false;
        }
        Entry top = chain.get(chain.size() - 1);
        if (top.pid.equals("1")) {
            return chain.size() == 1 || !isAdopted(chain.get(chain.size() - 2), top);
        }
        // "docker exec" has no visible parent. Nor have the containers of a pod that share the process ids of "pause".
        return top.parent.equals("0") ? program("1").equals("pause") : ENGINE.matcher(program(top.parent)).matches();
    }

    /** Process 1 also becomes the parent of what a finished "docker exec" has left running, in another session. */
    private static boolean isAdopted(Entry child, Entry init) {
        return !child.session.equals(init.session)
                && !(child.session.equals(child.pid) && SESSION_STARTER.matcher(init.program()).matches());
    }

    /**
     * Whether this is the main process of the systemd service that it is known to run in.
     *
     * @param startedPid the process that systemd started, or null before version 248
     */
    boolean isMainOfService(String startedPid) {
        if (chain.stream().anyMatch(entry -> entry.pid.equals(startedPid))) {
            return true;
        }
        // With Type=forking, that process has exited, and systemd has adopted its child.
        return (startedPid == null || read(startedPid) == null)
                && chain.stream().anyMatch(entry -> entry.parent.equals("1") || isSystemd(entry.parent));
    }

    private boolean isSystemd(String pid) {
        return program(pid).equals("systemd");
    }

    private String program(String pid) {
        Entry entry = read(pid);
        return entry == null ? "" : entry.program();
    }

    /** Returns null if the process does not exist or is hidden. */
    private Entry read(String pid) {
        try {
            return new Entry(new String(Files.readAllBytes(proc.resolve(pid).resolve("stat")), UTF_8),
                    new String(Files.readAllBytes(proc.resolve(pid).resolve("cmdline")), UTF_8));
        } catch (IOException | IndexOutOfBoundsException e) {
            return null;
        }
    }

    /** The files stat and cmdline of a process; see proc(5). */
    private static final class Entry {
        final String pid;
        final String parent;
        final String session;
        final boolean hasTerminal;
        final boolean hasOneThread;
        final String[] arguments;

        Entry(String stat, String commandLine) {
            pid = stat.substring(0, stat.indexOf(' '));
            String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" "); // from the third field
            parent = fields[1];
            session = fields[3];
            hasTerminal = !fields[4].equals("0");
            hasOneThread = fields[17].equals("1");
            arguments = commandLine.split("\0");
        }

        /** For a script, this is its interpreter. */
        String program() {
            return fileName(0).replaceFirst("^-", ""); // a login shell
        }

        boolean isLauncher() {
            String script = fileName(1);
            boolean runsScript = INTERPRETER.matcher(program()).matches() && hasOneThread && !script.isEmpty()
                    && !script.matches("-[cme]");
            return (runsScript || LAUNCHER.matcher(program()).matches()) && !TEST_RUNNER.matcher(script).matches();
        }

        private String fileName(int index) {
            return index < arguments.length ? arguments[index].substring(arguments[index].lastIndexOf('/') + 1) : "";
        }
    }
}
