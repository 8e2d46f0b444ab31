package io.bop.vxc.vertx.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.vertx.node.HaDecisions.Quorum;
import io.bop.vxc.vertx.node.HaEntry.Verticle;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * A cluster of {@link HaDecisions}, each beside a model of Vert.x's HA manager. Every asynchronous step is a task, and
 * the tasks run in random order. It asserts the rules that hold at every step.
 */
final class HaModel {
    final List<Node> nodes = new ArrayList<>();
    /** Whether starts may fail. */
    boolean faulty;
    private final Random random;
    private final int quorumSize;
    private final Map<String, String> map = new TreeMap<>();
    private final List<Runnable> tasks = new ArrayList<>();
    private int deploymentIds;

    HaModel(Random random, int size, int quorumSize) {
        this.random = random;
        this.quorumSize = quorumSize;
        for (int i = 0; i < size; i++) {
            nodes.add(new Node("n" + i));
        }
        nodes.forEach(Node::report);
        nodes.forEach(Node::count);
    }

    /** Returns false if there was no task. */
    boolean step() {
        if (tasks.isEmpty()) {
            return false;
        }
        tasks.remove(random.nextInt(tasks.size())).run();
        return true;
    }

    /** Runs all tasks, and repeats failovers as {@link HaFailover} does. */
    void quiesce() {
        for (int steps = 0; ; steps++) {
            assertTrue(steps < 100_000, "the cluster does not settle");
            if (!step() && nodes.stream().noneMatch(Node::failOver)) {
                return;
            }
        }
    }

    private boolean isMember(String id) {
        return nodes.stream().anyMatch(node -> node.id.equals(id) && node.member);
    }

    final class Node implements HaDecisions.Actions {
        final String id;
        final HaDecisions decisions;
        /** The names by deployment id. */
        final Map<String, String> running = new TreeMap<>();
        boolean member = true;
        boolean cutOff;
        boolean killed;
        boolean hasQuorum; // as Vert.x believes
        private final Map<String, String> listed = new TreeMap<>();
        private final Set<String> stopping = new HashSet<>();
        private boolean failingOver; // which blocks Vert.x's listener

        Node(String id) {
            this.id = id;
            decisions = new HaDecisions(id, quorumSize, this);
        }

        private void later(Runnable task) {
            tasks.add(() -> {
                if (!killed) {
                    task.run();
                }
            });
        }

        // ---- Vert.x ----

        void deploy(String name) {
            String deploymentId = "d" + deploymentIds++;
            running.put(deploymentId, name);
            listed.put(deploymentId, name);
            report();
            assertTrue(!cutOff && (hasQuorum || quorumSize == 1) || stopping.contains(deploymentId),
                    "a verticle that starts on a suspended node is not stopped");
        }

        void undeploy(String deploymentId) {
            listed.remove(deploymentId);
            report();
            running.remove(deploymentId);
        }

        private void report() {
            JsonArray verticles = new JsonArray();
            listed.forEach((deploymentId, name) -> verticles.add(
                    new JsonObject().put("dep_id", deploymentId).put("verticle_name", name)));
            decisions.report(new JsonObject().put("group", "g").put("verticles", verticles).encode(),
                    running.keySet(), null);
            write();
        }

        private void write() {
            if (!cutOff) {
                String text = decisions.entry().encode();
                if (!map.containsKey(id)) { // a member counts only with an entry
                    nodes.forEach(other -> other.later(other::count));
                }
                if (!text.equals(map.put(id, text))) {
                    nodes.forEach(other -> other.later(other::follow));
                }
            }
        }

        private void follow() {
            if (!cutOff) {
                new TreeMap<>(map).forEach((other, text) -> {
                    if (!other.equals(id)) {
                        decisions.yieldTo(HaEntry.parse(other, text));
                    }
                });
                write();
            }
        }

        private void count() {
            if (failingOver) {
                later(this::count);
                return;
            }
            Map<String, String> entries = new TreeMap<>(map);
            entries.put(id, decisions.entry().encode());
            entries.keySet().removeIf(other -> cutOff || !isMember(other));
            Quorum quorum = decisions.count(entries);
            assertEquals(quorumSize == 1 || entries.size() >= quorumSize, quorum == Quorum.ATTAINED);
            if (quorum != Quorum.WAIT) {
                hasQuorum = entries.size() >= quorumSize;
                assertTrue(quorum == Quorum.ATTAINED || running.isEmpty(), "Vert.x would suspend a verticle itself");
                decisions.counted();
            }
        }

        /** Any node may be chosen, because the nodes can have different views. Returns whether it has begun one. */
        boolean failOver() {
            List<HaEntry> orphaned = decisions.orphaned(map, HaModel.this::isMember);
            if (killed || cutOff || !hasQuorum || failingOver || orphaned.isEmpty()) {
                return false;
            }
            failingOver = true;
            String dead = orphaned.get(0).node;
            takeOver(dead, map.get(dead), decisions.offer(dead, map).verticles.iterator());
            return true;
        }

        private void takeOver(String dead, String stored, Iterator<Verticle> rest) {
            if (rest.hasNext()) {
                String name = rest.next().name;
                later(() -> {
                    if (!startFails()) {
                        deploy(name);
                    }
                    takeOver(dead, stored, rest);
                });
                return;
            }
            decisions.adopt(dead, null);
            follow();
            if (!cutOff && map.remove(dead, stored)) {
                nodes.forEach(other -> other.later(other::write));
            }
            decisions.endFailover();
            failingOver = false;
        }

        private boolean startFails() {
            return faulty && random.nextInt(4) == 0;
        }

        // ---- the life cycle ----

        void suspend() {
            cutOff = true;
            Set<String> before = new HashSet<>(running.keySet());
            decisions.cutOff().thenRun(() -> {
                assertTrue(Collections.disjoint(before, running.keySet()), "it reports its stop too early");
                later(this::count);
            });
        }

        void expire() {
            member = false;
            nodes.forEach(other -> other.later(other::count));
        }

        void kill() {
            killed = true;
            running.clear();
            expire();
        }

        /** It does not wait for failovers in progress, as if their time had passed. */
        void resume() {
            member = true;
            decisions.settle(map);
            decisions.back();
            cutOff = false;
            follow();
            nodes.forEach(other -> other.later(other::count));
            later(this::restart);
        }

        private void restart() {
            if (failingOver) {
                later(this::restart);
            } else {
                count();
                decisions.startStopped();
            }
        }

        // ---- actions ----

        @Override
        public void stop(Verticle verticle, Consumer<Boolean> done) {
            assertTrue(stopping.add(verticle.deploymentId), "it is stopped twice");
            later(() -> {
                listed.remove(verticle.deploymentId);
                report();
                later(() -> {
                    running.remove(verticle.deploymentId);
                    done.accept(true);
                });
            });
        }

        @Override
        public void start(Verticle verticle, ClassLoader loader, Runnable done) {
            assertFalse(cutOff, "it starts a verticle while it is cut off");
            assertTrue(hasQuorum || quorumSize == 1, "Vert.x would queue the start");
            later(() -> {
                if (!startFails()) {
                    deploy(verticle.name);
                }
                later(done);
            });
        }

        @Override
        public void retry(Verticle verticle, long delayMs, Runnable due) {
            later(due);
        }

        @Override
        public void yielded(Verticle verticle) {
            // The final number of copies shows whether that was right.
        }

        @Override
        public void publish() {
            later(this::write);
        }

        @Override
        public void recount() {
            later(this::count);
        }
    }
}
