package io.bop.vxc.vertx.data;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.vertx.data.NearCacheStore.Key;
import io.bop.vxc.vertx.data.NearCacheStore.Table;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class NearCacheStoreTest {
    private static final long SEED = 29;
    private static final byte[] OLD = {1};
    private static final byte[] NEW = {2};

    private final Table table = new NearCacheStore(3, 1024).newTable();

    private static byte[] key(Object key) {
        return key.toString().getBytes(UTF_8);
    }

    private static void fill(Table table, Object key, byte[] value) {
        table.fill(table.reserve(key(key)), value);
    }

    @Test
    void anInvalidationRevokesTheFillInFlight() {
        Key revoked = table.reserve(key("a"));
        Key other = table.reserve(key("b"));
        assertNull(table.reserve(key("a")));
        table.invalidate(key("a"));
        Key next = table.reserve(key("a"));
        table.fill(revoked, OLD);
        table.fill(other, OLD);
        assertNull(table.find(key("a")));
        assertNotNull(table.find(key("b")));
        table.fill(next, NEW);
        table.fill(revoked, OLD);
        assertSame(NEW, table.find(key("a")).value);
    }

    @Test
    void aClearRevokesAllFillsInFlight() {
        Key revoked = table.reserve(key("a"));
        table.clear();
        table.fill(revoked, OLD);
        assertNull(table.find(key("a")));
    }

    @Test
    void aFailedReadDoesNotBlockTheKey() {
        table.cancel(table.reserve(key("a")));
        fill(table, "a", null);
        assertNull(table.find(key("a")).value);
    }

    @Test
    void anEntryThatIsReadSurvivesAScan() {
        fill(table, "hot", OLD);
        for (int i = 0; i < 20; i++) {
            assertNotNull(table.find(key("hot")));
            fill(table, i, OLD);
        }
        assertEquals(18, table.stats(0, 0).evictions());
    }

    @Test
    void anOversizedValueRemovesOnlyThePreviousOne() {
        fill(table, "a", new byte[1024 - 192 - 1]);
        assertEquals(1024, table.stats(0, 0).bytes());
        fill(table, "b", new byte[1024 - 192]);
        assertNotNull(table.find(key("a")));
        assertNull(table.find(key("b")));
        fill(table, "a", new byte[1024 - 192]);
        assertEquals(0, table.stats(0, 0).bytes());
    }

    @Test
    void randomOperationsKeepTheLimitsAndTheAccounting() {
        System.out.println("# VXC_TEST_SEED=" + SEED);
        Random random = new Random(SEED);
        NearCacheStore store = new NearCacheStore(40, 12_000);
        Table[] tables = {store.newTable(), store.newTable()};
        Map<String, byte[]> latest = new HashMap<>();
        for (int step = 0; step < 5000; step++) {
            int index = random.nextInt(2);
            int number = random.nextInt(50);
            int choice = random.nextInt(100);
            if (choice == 0) {
                tables[index].clear();
                latest.keySet().removeIf(each -> each.startsWith(index + "/"));
            } else if (choice < (step / 500 % 2 == 0 ? 20 : 90)) { // tables grow and shrink in turn
                tables[index].invalidate(key(number));
                latest.remove(index + "/" + number);
            } else {
                byte[] value = new byte[random.nextInt(220)];
                fill(tables[index], number, value);
                latest.put(index + "/" + number, value);
                assertNotNull(tables[index].find(key(number)));
            }
            assertConsistent(tables, latest);
        }
    }

    private static void assertConsistent(Table[] tables, Map<String, byte[]> latest) {
        long totalBytes = 0;
        int totalEntries = 0;
        for (int index = 0; index < tables.length; index++) {
            long bytes = 0;
            for (int number = 0; number < 50; number++) {
                NearCacheStore.Entry entry = tables[index].find(key(number));
                if (entry != null) {
                    assertSame(latest.get(index + "/" + number), entry.value);
                    bytes += 192 + key(number).length + entry.value.length;
                    totalEntries++;
                }
            }
            assertEquals(bytes, tables[index].stats(0, 0).bytes());
            totalBytes += bytes;
        }
        assertTrue(totalEntries <= 40 && totalBytes <= 12_000);
    }
}
