package io.bop.vxc.vertx.node;

import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryContext;
import io.vertx.core.spi.cluster.RegistrationInfo;
import io.vertx.core.spi.cluster.RegistrationUpdateEvent;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Gives the event bus its lists of consumers, and ranks those of {@linkplain Mark#CLOSED disconnected} nodes last. Such
 * a node may have been killed, or may be back in a moment. It therefore gets every published message, and a sent one
 * only if no connected node has a consumer.
 *
 * <p>The event bus uses one list for both kinds of messages. While a node is disconnected, an interceptor switches the
 * list whenever the kind changes. The event bus restarts its round robin with each list, so on an address that has had
 * both kinds, this class chooses the consumer of each send.
 *
 * <p>The oldest supported Vert.x releases select the nodes only after an interceptor has returned, when another thread
 * may have switched the list back. There, a published message switches it permanently. Thread-safe.
 */
final class Routes {
    private final Vertx vertx;
    private final Host host;
    private final Handler<DeliveryContext<Object>> interceptor = this::intercept;
    private final Handler<DeliveryContext<Object>> probe = this::probe; // the next interceptor
    private final ThreadLocal<Boolean> intercepting = new ThreadLocal<>();
    private volatile boolean selectsAtOnce; // the event bus is known to select the nodes within next()
    // The following are guarded by this.
    private final Map<String, Mixed> mixed = new HashMap<>(); // by address
    private final Set<String> publishing = new HashSet<>(); // addresses whose latest message was published
    private Set<String> disconnected = Collections.emptySet();

    /** The consumers of an address that has both kinds of nodes. */
    private static final class Mixed {
        List<RegistrationInfo> all;
        List<RegistrationInfo> connected;
        boolean switched; // a message has been published
        long sends; // since then
    }

    Routes(Vertx vertx, Host host) {
        this.vertx = vertx;
        this.host = host;
    }

    /** @param update receives the nodes whose rank has changed, and must {@link #update} their addresses */
    synchronized void setDisconnected(Set<String> nodes, Consumer<Set<String>> update) {
        if (nodes.equals(disconnected)) {
            return;
        }
        if (disconnected.isEmpty()) {
            vertx.eventBus().addOutboundInterceptor(interceptor).addOutboundInterceptor(probe);
        }
        Set<String> changed = new HashSet<>(disconnected);
        nodes.stream().filter(id -> !changed.remove(id)).forEach(changed::add);
        disconnected = nodes;
        update.accept(changed);
        if (nodes.isEmpty()) {
            vertx.eventBus().removeOutboundInterceptor(interceptor).removeOutboundInterceptor(probe);
            mixed.clear();
            publishing.clear();
        }
    }

    synchronized void update(String address, List<RegistrationInfo> all) {
        pass(address, select(address, all));
    }

    private void pass(String address, List<RegistrationInfo> consumers) {
        host.registrationsUpdated(new RegistrationUpdateEvent(address, consumers));
    }

    /** Returns the consumers for the next messages to the address. */
    synchronized List<RegistrationInfo> select(String address, List<RegistrationInfo> all) {
        if (disconnected.isEmpty()) {
            return all;
        }
        List<RegistrationInfo> connected =
                all.stream().filter(info -> !disconnected.contains(info.nodeId())).collect(Collectors.toList());
        if (connected.isEmpty() || connected.size() == all.size()) {
            mixed.remove(address);
            return all;
        }
        Mixed consumers = mixed.computeIfAbsent(address, added -> new Mixed());
        consumers.all = all;
        consumers.connected = connected;
        return publishing.contains(address) ? all : connected;
    }

    private void intercept(DeliveryContext<Object> delivery) {
        String address = delivery.message().address();
        if (selectsAtOnce && isMixed(address)) {
            host.routeInOrder(() -> route(address, delivery));
            return;
        }
        if (!delivery.send()) { // even without a list, because this message may cause the lookup
            setPublishing(address, true);
        }
        intercepting.set(true);
        try {
            delivery.next();
        } finally {
            intercepting.remove();
        }
    }

    private void probe(DeliveryContext<Object> delivery) {
        if (intercepting.get() != null) {
            selectsAtOnce = true;
        }
        delivery.next();
    }

    private synchronized boolean isMixed(String address) {
        return mixed.containsKey(address);
    }

    /** Holds the monitor until the event bus has selected the nodes, so that no other thread switches the list. */
    private synchronized void route(String address, DeliveryContext<Object> delivery) {
        Mixed consumers = mixed.get(address);
        if (delivery.send() && consumers != null && consumers.switched && host.selectsInTurn()) {
            publishing.remove(address);
            int turn = (int) (consumers.sends++ % consumers.connected.size());
            pass(address, Collections.singletonList(consumers.connected.get(turn)));
        } else {
            setPublishing(address, !delivery.send());
        }
        delivery.next();
    }

    private synchronized void setPublishing(String address, boolean published) {
        boolean changed = !disconnected.isEmpty() && (published ? publishing.add(address) : publishing.remove(address));
        Mixed consumers = mixed.get(address);
        if (changed && consumers != null) {
            consumers.switched = true;
            pass(address, published ? consumers.all : consumers.connected);
        }
    }
}
