package io.bop.vxc.vertx.node;

import static java.util.Arrays.asList;
import static java.util.Collections.emptyList;
import static java.util.Collections.emptySet;
import static java.util.Collections.singletonList;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bop.vxc.Registration;
import io.bop.vxc.vertx.node.AddressList.Change;
import io.vertx.core.spi.cluster.RegistrationInfo;
import java.util.LinkedHashSet;
import org.junit.jupiter.api.Test;

class AddressListTest {
    private final AddressList list = new AddressList("self");

    private static Registration row(String node, long seq) {
        return new Registration(node, seq, new byte[0]);
    }

    private static RegistrationInfo info(String node, long seq) {
        return new RegistrationInfo(node, seq, false);
    }

    @Test
    void aDeltaRemovesFirstAndKeepsThePositionOfExistingEntries() {
        list.replace(asList(row("a", 1), row("b", 1), row("c", 1)));
        list.apply(asList(row("a", 1), row("absent", 1)), asList(row("d", 1), row("b", 1), row("a", 1)));
        assertEquals(asList(info("b", 1), info("c", 1), info("d", 1), info("a", 1)), list.with(emptySet()));
    }

    @Test
    void onlyTheFirstAndLastConsumerOfANodeChangeTheRouting() {
        assertEquals(Change.NODES, list.apply(emptyList(), singletonList(row("a", 1))));
        assertEquals(Change.WEIGHTS, list.apply(emptyList(), singletonList(row("a", 2))));
        assertEquals(Change.NONE, list.apply(emptyList(), asList(row("a", 2), row("self", 1))));
        assertEquals(Change.NONE, list.replace(asList(row("a", 2), row("a", 1))));
        assertEquals(Change.WEIGHTS, list.replace(singletonList(row("a", 2))));
        assertEquals(Change.NODES, list.apply(singletonList(row("a", 2)), emptyList()));
    }

    @Test
    void theNodeOverridesTheServerForItsOwnConsumers() {
        list.replace(asList(row("self", 1), row("self", 2), row("a", 1)));
        RegistrationInfo local = new RegistrationInfo("self", 4, true);
        assertEquals(asList(info("self", 2), info("a", 1), info("self", 3), local),
                list.with(new LinkedHashSet<>(asList(info("self", 2), info("self", 3), local))));
    }
}
