package example;

import io.bop.vxc.vertx.BopClusterManager;
import io.vertx.core.Future;
import io.vertx.servicediscovery.Record;
import io.vertx.servicediscovery.ServiceDiscovery;
import java.util.stream.Collectors;

/** Service discovery records that are removed after their node has left. */
public final class Records {
    private Records() {
    }

    public static Future<Record> publish(ServiceDiscovery discovery, BopClusterManager manager, Record record) {
        record.getMetadata().put("node", manager.getNodeId());
        return discovery.publish(record);
    }

    /** Removes the records of nodes that have left. */
    public static Future<?> clean(ServiceDiscovery discovery, BopClusterManager manager) {
        return discovery.getRecords(record -> record.getMetadata().containsKey("node"), true)
                .compose(records -> Future // list the nodes after the records, so that no live publisher is missing
                        .fromCompletionStage(manager.node().inSession(client -> client.nodes().list()))
                        .compose(nodes -> Future.join(records.stream()
                                .filter(record -> !nodes.containsKey(record.getMetadata().getString("node")))
                                .map(record -> discovery.unpublish(record.getRegistration()))
                                .collect(Collectors.toList()))))
                .otherwiseEmpty(); // another node was faster, or the cluster is unreachable: the next run retries
    }
}
