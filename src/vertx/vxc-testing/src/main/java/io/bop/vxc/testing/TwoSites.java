package io.bop.vxc.testing;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A cluster of real nodes on loopback, with its voters in site a and, after {@link #addB}, standbys in site b. */
public final class TwoSites implements AutoCloseable {
    private static final String TIMEOUT = Wait.HANG_MS + "ms";

    public final Vxcd[] a;
    public final Vxcd[] b;
    private final Path directory;
    private final List<Vxcd> all = new ArrayList<>();

    public TwoSites(Path directory, int sizeOfA, int sizeOfB) {
        this.directory = directory;
        a = Vxcd.cluster(directory, sizeOfA, "--site", "a");
        b = new Vxcd[sizeOfB];
        all.addAll(Arrays.asList(a));
    }

    public void addB() {
        for (int i = 0; i < b.length; i++) {
            int id = a.length + i + 1;
            b[i] = Vxcd.joining(directory.resolve(String.valueOf(id)), id, Vxcd.endpoints(a), "--site", "b");
            all.add(b[i]);
            addStandby(b[i]);
            b[i].start();
        }
        for (Vxcd node : b) { // a failover requires this
            String data = directory.resolve(String.valueOf(node.id)).toString();
            Wait.until("the site of node " + node.id + " is recorded", () -> Vxc.awaitOutput("dump", "--data", data)
                    .contains("\"site_of_member\":" + node.id + ",\"site\":\"b\""));
        }
        // A standby that restarts without a primary knows only the sites that had reached LMDB.
        awaitB("lmdb_applied_index", highest(b, "last_index"));
        awaitReplication();
    }

    /** Retries, because an election can interrupt the change before or after it takes effect. */
    private void addStandby(Vxcd node) {
        String endpoints = Vxcd.endpoints(a);
        Wait.until("node " + node.id + " is added", () -> Vxc.succeeds("-q", "-e", endpoints, "--timeout", TIMEOUT,
                "member", "add", node.endpoint(), "--id", String.valueOf(node.id), "--standby", "--no-wait")
                || Vxc.awaitOutput("-e", endpoints, "member", "list").contains(node.endpoint()));
    }

    /** Returns when site b has every write that was acknowledged before. */
    public void awaitReplication() {
        awaitB("applied_index", highest(a, "applied_index"));
    }

    private void awaitB(String field, long index) {
        for (Vxcd node : b) {
            Wait.until("the " + field + " of node " + node.id + " is " + index, () -> index(node, field) >= index);
        }
    }

    private static long highest(Vxcd[] site, String field) {
        return Arrays.stream(site).mapToLong(node -> index(node, field)).max().orElse(0);
    }

    private static long index(Vxcd node, String field) {
        String status = Vxc.awaitOutput("-e", node.endpoint(), "-o", "json", "status");
        Matcher index = Pattern.compile("\"" + field + "\": *([0-9]+)").matcher(status);
        if (!index.find()) {
            throw new AssertionError("no " + field + " in " + status);
        }
        return Long.parseLong(index.group(1));
    }

    /** Repeats the command, which a busy machine can make the cluster refuse. */
    public void switchover(String site) {
        Vxc.awaitOutput("-e", Vxcd.endpoints(all.toArray(new Vxcd[0])), "site", "switchover", site);
    }

    public void failoverToB() {
        Vxc.awaitOutput("-e", Vxcd.endpoints(b), "site", "failover", "b", "--yes");
    }

    /** Sends a signal to each node. After STOP, a site accepts connections and never responds. */
    public static void signal(Vxcd[] site, String name) {
        Arrays.stream(site).forEach(node -> node.signal(name));
    }

    public static void kill(Vxcd[] site) {
        Arrays.stream(site).forEach(Vxcd::kill);
    }

    public static boolean has(Vxcd[] site, long nodeId) {
        return Arrays.stream(site).anyMatch(node -> node.id == nodeId);
    }

    @Override
    public void close() {
        all.forEach(Vxcd::close);
    }
}
