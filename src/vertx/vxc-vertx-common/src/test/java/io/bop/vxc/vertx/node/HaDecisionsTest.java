package io.bop.vxc.vertx.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.vertx.node.HaEntry.Verticle;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class HaDecisionsTest {
    private static final int HISTORIES = Integer.getInteger("test.haHistories", 600);

    private final List<Consumer<Boolean>> stops = new ArrayList<>();

    @SuppressWarnings("unchecked")
    private final HaDecisions decisions = new HaDecisions("self", 1, (HaDecisions.Actions) java.lang.reflect.Proxy
            .newProxyInstance(getClass().getClassLoader(), new Class<?>[] {HaDecisions.Actions.class},
                    (self, method, arguments) -> {
                        if (method.getName().equals("stop")) {
                            stops.add((Consumer<Boolean>) arguments[1]);
                        }
                        return null;
                    }));

    private static String entry(Object deployment) {
        return "{\"verticles\":[{\"dep_id\":\"" + deployment + "\",\"verticle_name\":\"v\",\"options\":{}}]}";
    }

    private void report(Object deployment) {
        decisions.report(entry(deployment), Collections.singleton(deployment.toString()), null);
    }

    @Test
    void aSuspensionThatOvertakesTheStopKeepsTheIdentity() {
        report("first");
        decisions.cutOff();
        stops.get(0).accept(false);
        decisions.back();
        report("redeployed");
        assertEquals("first", decisions.entry().verticles.get(0).id);
    }

    @Test
    void theEntryListsTheLatestUndeployedVerticlesUpToItsLimit() {
        Verticle first = HaEntry.parse("other", entry(0)).verticles.get(0);
        for (int i = 0; i <= HaDecisions.UNDEPLOYED_MAX; i++) {
            report(i); // replaces the previous deployment
        }
        assertTrue(decisions.entry().supersedes(first, "other"));
        report(-1);
        assertFalse(decisions.entry().supersedes(first, "other"));
    }

    @Test
    void afterAnyHistoryEachVerticleRunsAsOftenAsItWasDeployed() {
        long seed = Long.parseLong(System.getenv().getOrDefault("VXC_TEST_SEED", "1"));
        System.out.println("seed " + seed);
        for (int history = 0; history < HISTORIES; history++) {
            try {
                run(new Random(seed * HISTORIES + history));
            } catch (AssertionError e) {
                throw new AssertionError("history " + history + ": " + e.getMessage(), e);
            }
        }
    }

    private static void run(Random random) {
        int quorumSize = 1 + random.nextInt(3);
        HaModel cluster = new HaModel(random, 4, quorumSize);
        List<String> expected = new ArrayList<>();
        for (int round = 0; round < 4; round++) {
            changeDeployments(random, cluster, expected);
            cluster.faulty = true;
            for (int i = 0; i < 150; i++) {
                randomEvent(random, cluster, quorumSize);
            }
            cluster.faulty = false;
            alive(cluster).stream().filter(node -> node.cutOff).forEach(HaModel.Node::resume);
            cluster.quiesce();
            Collections.sort(expected);
            assertEquals(expected, cluster.nodes.stream().flatMap(node -> node.running.values().stream()).sorted()
                    .collect(Collectors.toList()));
        }
    }

    private static List<HaModel.Node> alive(HaModel cluster) {
        return cluster.nodes.stream().filter(node -> !node.killed).collect(Collectors.toList());
    }

    /** There are few names, so that equal deployments meet. */
    private static void changeDeployments(Random random, HaModel cluster, List<String> expected) {
        for (HaModel.Node node : alive(cluster)) {
            if (!node.running.isEmpty() && random.nextInt(3) == 0) {
                String id = node.running.keySet().iterator().next();
                expected.remove(node.running.get(id));
                node.undeploy(id);
            } else if (random.nextBoolean()) {
                String name = "v" + random.nextInt(3);
                expected.add(name);
                node.deploy(name);
            }
        }
    }

    private static void randomEvent(Random random, HaModel cluster, int quorumSize) {
        List<HaModel.Node> alive = alive(cluster);
        HaModel.Node node = alive.get(random.nextInt(alive.size()));
        int choice = random.nextInt(200);
        if (choice == 0 && alive.size() > quorumSize) {
            node.kill();
        } else if (choice < 12 && !node.cutOff) {
            node.suspend();
        } else if (choice < 24 && node.cutOff) {
            node.resume();
        } else if (choice < 50 && node.cutOff && node.member) {
            node.expire();
        } else if (choice < 80) {
            node.failOver();
        } else {
            cluster.step();
        }
    }
}
