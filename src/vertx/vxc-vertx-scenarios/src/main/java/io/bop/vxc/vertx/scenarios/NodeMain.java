package io.bop.vxc.vertx.scenarios;

import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.data.FencedLock;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.VertxOptions;
import io.vertx.core.json.JsonObject;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Paths;
import java.util.HashMap;
import java.util.Map;

/**
 * A node in a JVM of its own; its arguments are its configuration and its quorum, 0 without HA. It does what is asked
 * line by line.
 */
final class NodeMain {
    private final Node node;
    private final Map<String, FencedLock> locks = new HashMap<>();
    private LockWorkload workload;
    private OrderedWriter writer;

    private NodeMain(Node node) {
        this.node = node;
    }

    public static void main(String[] arguments) throws IOException {
        int quorum = Integer.parseInt(arguments[1]);
        VertxOptions options = new VertxOptions();
        NodeMain main = new NodeMain(Node.of(Node.joining(new JsonObject(arguments[0]),
                quorum == 0 ? options : options.setHAEnabled(true).setQuorumSize(quorum))));
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        say(main.node.id());
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            say(main.answer(line.split(" ")));
        }
        Runtime.getRuntime().halt(0); // whoever asked is gone
    }

    private static void say(String answer) {
        System.out.println(NodeProcess.ANSWER + answer);
    }

    private static String describe(GuardedSingleton singleton) {
        return singleton == null ? "none"
                : (singleton.leadership.isHeld() ? "held " : singleton.running ? "ended " : "stopped ")
                        + singleton.leadership.fencingToken();
    }

    /** Releases the lock and tries once to acquire it. Returns its token, or 0. */
    private long relock(String name) {
        if (locks.containsKey(name)) {
            locks.remove(name).release();
        }
        return Node.of(node.locking(name, 0).map(lock -> {
            locks.put(name, lock);
            return lock.fencingToken();
        }).otherwise(0L));
    }

    /** Returns "done", or what the check has found. */
    private static String check(Runnable assertions) {
        try {
            assertions.run();
            return "done";
        } catch (AssertionError e) {
            return e.getMessage();
        }
    }

    private String answer(String[] words) {
        switch (words[0]) {
            case "consume":
                node.consume(words[1]);
                return "done";
            case "lock":
                locks.put(words[1], Node.of(node.locking(words[1], Wait.HANG_MS)));
                return String.valueOf(locks.get(words[1]).fencingToken());
            case "held":
                return String.valueOf(locks.get(words[1]).isHeld());
            case "lost":
                return Node.of(locks.get(words[1]).lost());
            case "write": // to the store at that address, under that lock
                return Node.of(node.vertx.eventBus()
                        .<String>request(words[1], locks.get(words[2]).fencingToken())).body();
            case "deploy":
                CutOff.deploy(node, words[1].equals("single") ? CutOff.Single.class : CutOff.Other.class);
                return "done";
            case "add":
                return String.valueOf(Node.of(node.adding(words[1])));
            case "request":
                return node.ask(words[1]);
            case "close-at-exit":
                Runtime.getRuntime().addShutdownHook(new Thread(node::close));
                return "done";
            case "singles":
                return String.valueOf(CutOff.Single.RUNNING.size());
            case "singleton":
                Node.of(Generation.present().deploySingleton(node.vertx, "job",
                        leadership -> new GuardedSingleton(Paths.get(words[1]),
                                node.manager.node().lockSession(), leadership), new DeploymentOptions()));
                return "done";
            case "singleton-runs": // unlike "leadership", this does not make the client check its lease
                return String.valueOf(GuardedSingleton.latest.running);
            case "leadership":
                return describe(GuardedSingleton.latest);
            case "workload":
                workload = new LockWorkload(node, Paths.get(words[1]));
                workload.start();
                return "done";
            case "token-before-fault":
                workload.tokenBeforeFault = Long.parseLong(words[1]);
                return "done";
            case "start-writes":
                writer = OrderedWriter.deploy(node, words[1], Long.parseLong(words[2]));
                writer.startStream();
                return "done";
            case "await-writes":
                return check(() -> writer.awaitProgress(Integer.parseInt(words[1])));
            case "verify-writes":
                return check(writer::verify);
            case "summarize-writes":
                return writer.summary();
            case "relock":
                return String.valueOf(relock(words[1]));
            case "worker":
                Node.of(Worker.deploy(node, words[1]));
                return "done";
            case "workers":
                return String.valueOf(Worker.RUNNING.stream().filter(each -> each.kind().equals(words[1])).count());
            case "reaches":
                return String.valueOf(node.reaches(words[1]));
            case "close":
                node.close();
                return "done";
            case "exit":
                System.exit(0);
                return "done";
            default:
                return "what is " + words[0] + "?";
        }
    }
}
