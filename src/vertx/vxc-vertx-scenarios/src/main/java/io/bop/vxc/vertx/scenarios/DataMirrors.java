package io.bop.vxc.vertx.scenarios;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.data.EntryChange;
import io.bop.vxc.vertx.data.MultimapChange;
import io.bop.vxc.vertx.data.SetChange;
import io.bop.vxc.vertx.data.SharedCounter;
import io.bop.vxc.vertx.data.SharedMap;
import io.bop.vxc.vertx.data.SharedMultimap;
import io.bop.vxc.vertx.data.SharedSet;
import io.vertx.core.AbstractVerticle;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.json.JsonObject;
import java.util.AbstractMap.SimpleImmutableEntry;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * One node's copies of a map, a set and a multimap that all nodes write to. A copy is updated only by its watch, and is
 * read again only after {@code MISSED}. Each change must fit the copy, and the copy must converge.
 */
final class DataMirrors {
    /** The setting {@code defaultTtlMs}, under which entries expire during the faults. */
    static final JsonObject DEFAULT_TTLS = new JsonObject().put("mirrored", 700);

    private static final String NAME = "mirrored";
    private static final int KEYS = 5;
    private static final int WRITES = 30;

    private final List<String> violations = new CopyOnWriteArrayList<>();
    private final Node node;
    private final SharedMap<Integer, Integer> map;
    private final SharedSet<Integer> set;
    private final SharedMultimap<Integer, Integer> multimap;
    private final Mirror<Map.Entry<Integer, Integer>> mapMirror;
    private final Mirror<Integer> setMirror;
    private final Mirror<Map.Entry<Integer, Integer>> multimapMirror;

    DataMirrors(Node node) {
        this.node = node;
        map = Node.of(node.vertx.sharedData().<Integer, Integer>getAsyncMap(NAME).map(SharedMap::of));
        set = node.manager.getSet(NAME);
        multimap = node.manager.getMultimap(NAME);
        mapMirror = new Mirror<>(() -> map.entries().map(Map::entrySet));
        setMirror = new Mirror<>(set::elements);
        multimapMirror = new Mirror<>(multimap::entries);
        Wait.until("the watches are open", () -> Node.of(deploy(() -> Future.all(
                map.watchEntries(true, this::onMapChange).onSuccess(watch -> mapMirror.read()),
                set.watch(this::onSetChange).onSuccess(watch -> setMirror.read()),
                multimap.watch(this::onMultimapChange).onSuccess(watch -> multimapMirror.read())))
                .map(true).otherwise(false)));
    }

    private Future<String> deploy(Supplier<Future<?>> start) {
        return node.vertx.deployVerticle(() -> new AbstractVerticle() {
            @Override
            public void start(Promise<Void> started) {
                start.get().onSuccess(done -> started.complete()).onFailure(started::fail);
            }
        }, new DeploymentOptions());
    }

    // ---- work ----

    /** Starts some writes, and a verticle that is undeployed while its watch opens. Their outcomes do not matter. */
    void work(Random random) {
        AtomicBoolean undeployed = new AtomicBoolean();
        deploy(() -> {
            set.watch(change -> require(!undeployed.get(), "a change after the undeployment"));
            return Future.succeededFuture();
        }).onSuccess(id -> node.vertx.undeploy(id).onSuccess(done -> undeployed.set(true)));
        for (int i = 0; i < WRITES; i++) {
            write(random.nextInt(40), random.nextInt(KEYS), random.nextInt(KEYS));
        }
    }

    private Future<?> write(int choice, int key, int value) {
        switch (choice) {
            case 0:
                return map.clear();
            case 1:
                return set.clear();
            case 2:
                return multimap.clear();
            case 3:
                return multimap.removeKey(key);
            case 4:
                return map.removeTtl(key);
            case 5:
                return node.adding(NAME).compose(sum -> node.vertx.sharedData().getCounter(NAME))
                        .compose(counter -> SharedCounter.of(counter).remove());
            default:
                break;
        }
        switch (choice % 7) {
            case 0:
                return map.put(key, value);
            case 1:
                return map.put(key, value, Wait.NEVER_MS);
            case 2:
                return map.remove(key);
            case 3:
                return set.add(key);
            case 4:
                return set.remove(key);
            case 5:
                return multimap.put(key, value);
            default:
                return multimap.remove(key, value);
        }
    }

    // ---- changes ----

    private static Map.Entry<Integer, Integer> pair(Integer key, Integer value) {
        return new SimpleImmutableEntry<>(key, value);
    }

    private void onMapChange(EntryChange<Integer, Integer> change) {
        Integer key = change.key();
        mapMirror.apply(change.type(), entries -> change.type() == EntryChange.Type.ADDED
                ? change.oldValue() == null && entries.stream().noneMatch(entry -> entry.getKey().equals(key))
                : entries.contains(pair(key, change.oldValue())), entries -> {
                    entries.removeIf(entry -> entry.getKey().equals(key));
                    if (change.value() != null) {
                        entries.add(pair(key, change.value()));
                    }
                });
    }

    private void onSetChange(SetChange<Integer> change) {
        setMirror.toggle(change.type(), change.element());
    }

    private void onMultimapChange(MultimapChange<Integer, Integer> change) {
        Predicate<Map.Entry<Integer, Integer>> hasKey = entry -> entry.getKey().equals(change.key());
        if (change.type() == MultimapChange.Type.KEY_REMOVED) {
            multimapMirror.apply(change.type(), entries -> entries.stream().anyMatch(hasKey),
                    entries -> entries.removeIf(hasKey));
        } else {
            multimapMirror.toggle(change.type(), pair(change.key(), change.value()));
        }
    }

    private void require(boolean condition, String violation) {
        if (!condition) {
            violations.add(violation);
        }
    }

    /** Call it after the faults have been healed. */
    void assertConverges() {
        for (Mirror<?> mirror : new Mirror<?>[] {mapMirror, setMirror, multimapMirror}) {
            Wait.until("the mirror equals the server's state", mirror::isCurrent);
        }
        assertEquals(Collections.emptyList(), violations);
    }

    private final class Mirror<T> {
        private final Supplier<Future<? extends Collection<T>>> source;
        private final Set<T> items = new HashSet<>();
        /** The changes since the pending read began, which its result may or may not include; null: no read. */
        private List<Consumer<Set<T>>> backlog = new ArrayList<>();

        Mirror(Supplier<Future<? extends Collection<T>>> source) {
            this.source = source;
        }

        synchronized void read() {
            List<Consumer<Set<T>>> mine = new ArrayList<>();
            backlog = mine;
            source.get().onComplete(result -> {
                synchronized (this) {
                    if (backlog == mine && result.succeeded()) {
                        items.clear();
                        items.addAll(result.result());
                        backlog.forEach(update -> update.accept(items));
                        backlog = null;
                    } else if (backlog == mine && node.manager.isActive()) {
                        node.vertx.setTimer(100, timer -> read());
                    }
                }
            });
        }

        void toggle(Enum<?> type, T item) {
            boolean added = type.name().equals("ADDED");
            apply(type, all -> all.contains(item) != added, added ? all -> all.add(item) : all -> all.remove(item));
        }

        synchronized void apply(Enum<?> type, Predicate<Set<T>> fits, Consumer<Set<T>> update) {
            boolean cleared = type.name().equals("CLEARED");
            Consumer<Set<T>> effect = cleared ? Set::clear : update;
            if (type.name().equals("MISSED")) {
                read();
            } else if (backlog != null) {
                backlog.add(effect);
            } else {
                require(cleared || fits.test(items), type + " does not fit " + items);
                effect.accept(items);
            }
        }

        boolean isCurrent() {
            Collection<T> stored = Node.of(source.get().otherwiseEmpty());
            synchronized (this) {
                return stored != null && backlog == null && items.equals(new HashSet<>(stored));
            }
        }
    }
}
