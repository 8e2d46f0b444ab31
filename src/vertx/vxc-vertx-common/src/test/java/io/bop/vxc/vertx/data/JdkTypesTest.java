package io.bop.vxc.vertx.data;

import static java.util.Arrays.asList;
import static java.util.Collections.singletonMap;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.lang.reflect.Method;
import java.sql.Time;
import java.sql.Timestamp;
import java.time.ZoneId;
import java.time.temporal.IsoFields;
import java.time.temporal.ValueRange;
import java.time.temporal.WeekFields;
import java.util.Calendar;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Hashtable;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.LinkedList;
import java.util.Locale;
import java.util.Properties;
import java.util.Set;
import java.util.SimpleTimeZone;
import java.util.Stack;
import java.util.TimeZone;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.LinkedBlockingDeque;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.LinkedTransferQueue;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.DoubleAdder;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Which JDK types work without {@code serialization.allow}. */
class JdkTypesTest {
    private static final AllowList ALLOWED = AllowList.of(Collections.emptyList());
    private static final Values VALUES = new Values(ALLOWED);

    static Stream<Object> withEquals() {
        Properties properties = new Properties();
        properties.setProperty("key", "value");
        Stack<Integer> stack = new Stack<>();
        stack.push(1);
        Set<Integer> concurrent = ConcurrentHashMap.newKeySet();
        concurrent.add(1);
        TreeSet<Integer> set = new TreeSet<>(Comparator.nullsFirst(Comparator.<Integer>naturalOrder()));
        set.add(1);
        TreeMap<String, Integer> map = new TreeMap<>(String.CASE_INSENSITIVE_ORDER.reversed());
        map.put("key", 1);
        TimeZone berlin = TimeZone.getTimeZone("Europe/Berlin");
        return Stream.of(Timestamp.valueOf("2024-02-29 01:02:03.123456789"), new java.sql.Date(1), new Time(1),
                berlin, new SimpleTimeZone(1, "zone"), Calendar.getInstance(berlin, Locale.US),
                Calendar.getInstance(berlin, Locale.forLanguageTag("th-TH")),
                Calendar.getInstance(berlin, Locale.forLanguageTag("ja-JP-u-ca-japanese")),
                ZoneId.of("Europe/Berlin").getRules(), WeekFields.ISO, ValueRange.of(1, 2), IsoFields.QUARTER_OF_YEAR,
                IsoFields.QUARTER_YEARS, properties, new Hashtable<>(singletonMap(1, 2)), stack, concurrent,
                new ConcurrentSkipListMap<>(map), new ConcurrentSkipListSet<>(set),
                Collections.unmodifiableSortedSet(set), Collections.unmodifiableNavigableSet(set),
                Collections.unmodifiableSortedMap(map), Collections.unmodifiableNavigableMap(map),
                Collections.synchronizedSortedSet(set), Collections.synchronizedNavigableSet(set),
                Collections.synchronizedSortedMap(map), Collections.synchronizedNavigableMap(map),
                Collections.emptySortedSet(), Collections.emptySortedMap(), asList("a", 1),
                asList(asList(1), asList(2)), asList(singletonMap(1, 2)), Collections.nCopies(3, "a"),
                Collections.checkedList(asList(1), Integer.class), Collections.checkedSet(concurrent, Integer.class),
                Collections.checkedNavigableSet(set, Integer.class), map.headMap("a"), map.descendingMap(),
                Collections.checkedNavigableMap(map, String.class, Integer.class),
                new ConcurrentSkipListMap<>(map).headMap("a"), Order.Status.OPEN, EnumSet.allOf(Thread.State.class),
                new EnumMap<>(singletonMap(Order.Status.OPEN, 1)), asList(Order.Status.values()), Sign.MINUS);
    }

    private enum Sign {
        MINUS {
            @Override
            public String toString() {
                return "-";
            }
        }
    }

    static Stream<Object> withoutEquals() {
        return Stream.of(new StringBuilder("text"), new StringBuffer("text"), new AtomicReference<>("text"),
                new AtomicIntegerArray(new int[] {1}), new AtomicLongArray(new long[] {1}), new LongAdder(),
                new DoubleAdder(), new ConcurrentLinkedQueue<>(asList(1, 2)), new ConcurrentLinkedDeque<>(asList(1, 2)),
                new LinkedBlockingQueue<>(asList(1, 2)), new LinkedBlockingDeque<>(asList(1, 2)),
                new ArrayBlockingQueue<>(1000, true, asList(1, 2)), new LinkedTransferQueue<>(asList(1, 2)),
                Collections.asLifoQueue(new LinkedList<>(asList(1, 2))),
                Collections.checkedQueue(new LinkedList<>(asList(1, 2)), Integer.class),
                new ConcurrentHashMap<>(singletonMap(1, 2)).values(),
                new ConcurrentHashMap<>(singletonMap(1, 2)).entrySet());
    }

    @ParameterizedTest(name = "{index}")
    @MethodSource("withEquals")
    void valueTypesSurviveARoundTrip(Object value) {
        Object copy = VALUES.decode(VALUES.encode(value));
        assertSame(value.getClass(), copy.getClass());
        assertEquals(value, copy);
    }

    @ParameterizedTest(name = "{index}")
    @MethodSource("withoutEquals")
    void containersWithoutEqualsSurviveARoundTrip(Object value) {
        Object copy = VALUES.decode(VALUES.encode(value));
        assertSame(value.getClass(), copy.getClass());
        assertEquals(value.toString(), copy.toString());
    }

    @Test
    void sequencedCollectionsSurviveARoundTrip() throws ReflectiveOperationException {
        for (Method factory : Collections.class.getMethods()) { // they are absent before Java 21
            if (factory.getName().contains("Sequenced")) {
                Object value = factory.invoke(null,
                        factory.getName().endsWith("Map") ? new LinkedHashMap<>() : new LinkedHashSet<>());
                assertSame(value.getClass(), VALUES.decode(VALUES.encode(value)).getClass());
            }
        }
    }

    @Test
    void aListOfCopiesMayBeLongButNotEndless() {
        assertEquals(Collections.nCopies(10_000, 0), VALUES.decode(VALUES.encode(Collections.nCopies(10_000, 0))));
        assertThrows(ValueException.class, () -> VALUES.encode(Collections.nCopies(Integer.MAX_VALUE, 0)));
    }

    @Test
    void knownGadgetsAreNotAllowed() {
        for (String name : asList("java.net.URL", "java.util.PriorityQueue",
                "java.util.concurrent.PriorityBlockingQueue", "java.util.concurrent.atomic.AtomicReferenceArray",
                "java.security.SignedObject", "java.rmi.MarshalledObject", "com.sun.rowset.JdbcRowSetImpl",
                "javax.sql.rowset.BaseRowSet", "javax.naming.Reference", "javax.swing.UIDefaults",
                "sun.reflect.annotation.AnnotationInvocationHandler",
                "com.sun.org.apache.xalan.internal.xsltc.trax.TemplatesImpl")) {
            assertFalse(ALLOWED.allows(name), name);
        }
    }
}
