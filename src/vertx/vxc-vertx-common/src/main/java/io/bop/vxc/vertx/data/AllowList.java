package io.bop.vxc.vertx.data;

import java.util.Arrays;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * The classes that Java serialization may write and read: JDK and Kotlin value types, and those that the application
 * adds. Data in a shared map cannot instantiate any other class; enums need no entry. An array is allowed if its
 * element type is. A class's serializable superclasses, nested classes and field types must be on the list too.
 * Immutable.
 *
 * @hidden
 */
public final class AllowList {
    private static final Pattern WILDCARD = Pattern.compile("\\.\\*{1,2}$");
    private static final Pattern CLASS_NAME = Pattern.compile("[^.\\s*\\[/;]+(\\.[^.\\s*\\[/;]+)*");

    /** Types without behaviour at reading beyond their own parts: nothing here loads, connects, looks up or runs. */
    private static final String[] JDK = {
        "java.lang.Boolean", "java.lang.Byte", "java.lang.Character", "java.lang.Double", "java.lang.Enum",
        "java.lang.Float", "java.lang.Integer", "java.lang.Long", "java.lang.Number", "java.lang.Object",
        "java.lang.Short", "java.lang.String", "java.lang.String$CaseInsensitiveComparator", "java.lang.StringBuffer",
        "java.lang.StringBuilder",
        "java.math.*",
        "java.net.Inet4Address", "java.net.Inet6Address", "java.net.InetAddress", "java.net.InetSocketAddress",
        "java.net.SocketAddress", "java.net.URI",
        "java.sql.Date", "java.sql.Time", "java.sql.Timestamp",
        "java.time.*", "java.time.chrono.*", "java.time.temporal.ChronoField", "java.time.temporal.ChronoUnit",
        "java.time.temporal.IsoFields$Field", "java.time.temporal.IsoFields$Unit", "java.time.temporal.ValueRange",
        "java.time.temporal.WeekFields", "java.time.zone.*",
        "java.util.AbstractMap$SimpleEntry", "java.util.AbstractMap$SimpleImmutableEntry", "java.util.ArrayDeque",
        "java.util.ArrayList", "java.util.Arrays$ArrayList", "java.util.BitSet", "java.util.Calendar",
        "java.util.CollSer", "java.util.Collections$EmptyList", "java.util.Collections$EmptyMap",
        "java.util.Collections$EmptySet", "java.util.Collections$ReverseComparator",
        "java.util.Collections$ReverseComparator2", "java.util.Collections$SetFromMap",
        "java.util.Collections$SingletonList", "java.util.Collections$SingletonMap",
        "java.util.Collections$SingletonSet", "java.util.Collections$SynchronizedCollection",
        "java.util.Collections$SynchronizedList", "java.util.Collections$SynchronizedMap",
        "java.util.Collections$SynchronizedNavigableMap", "java.util.Collections$SynchronizedNavigableSet",
        "java.util.Collections$SynchronizedRandomAccessList", "java.util.Collections$SynchronizedSet",
        "java.util.Collections$SynchronizedSortedMap", "java.util.Collections$SynchronizedSortedSet",
        "java.util.Collections$UnmodifiableCollection", "java.util.Collections$UnmodifiableList",
        "java.util.Collections$UnmodifiableMap", "java.util.Collections$UnmodifiableNavigableMap",
        "java.util.Collections$UnmodifiableNavigableMap$EmptyNavigableMap",
        "java.util.Collections$UnmodifiableNavigableSet",
        "java.util.Collections$UnmodifiableNavigableSet$EmptyNavigableSet",
        "java.util.Collections$UnmodifiableRandomAccessList", "java.util.Collections$UnmodifiableSet",
        "java.util.Collections$UnmodifiableSortedMap", "java.util.Collections$UnmodifiableSortedSet",
        "java.util.Comparators$NaturalOrderComparator", "java.util.Comparators$NullComparator", "java.util.Currency",
        "java.util.Date", "java.util.EnumMap", "java.util.EnumSet$SerializationProxy", "java.util.GregorianCalendar",
        "java.util.HashMap", "java.util.HashSet", "java.util.Hashtable", "java.util.JapaneseImperialCalendar",
        "java.util.LinkedHashMap", "java.util.LinkedHashSet", "java.util.LinkedList", "java.util.Locale",
        "java.util.Properties", "java.util.SimpleTimeZone", "java.util.Stack", "java.util.TimeZone",
        "java.util.TreeMap", "java.util.TreeSet", "java.util.UUID", "java.util.Vector",
        "java.util.concurrent.ArrayBlockingQueue", "java.util.concurrent.ConcurrentHashMap",
        "java.util.concurrent.ConcurrentHashMap$CollectionView", "java.util.concurrent.ConcurrentHashMap$KeySetView",
        "java.util.concurrent.ConcurrentHashMap$Segment", "java.util.concurrent.ConcurrentLinkedDeque",
        "java.util.concurrent.ConcurrentLinkedQueue", "java.util.concurrent.ConcurrentSkipListMap",
        "java.util.concurrent.ConcurrentSkipListSet", "java.util.concurrent.CopyOnWriteArrayList",
        "java.util.concurrent.CopyOnWriteArraySet", "java.util.concurrent.LinkedBlockingDeque",
        "java.util.concurrent.LinkedBlockingQueue", "java.util.concurrent.TimeUnit",
        "java.util.concurrent.atomic.AtomicBoolean", "java.util.concurrent.atomic.AtomicInteger",
        "java.util.concurrent.atomic.AtomicIntegerArray", "java.util.concurrent.atomic.AtomicLong",
        "java.util.concurrent.atomic.AtomicLongArray", "java.util.concurrent.atomic.AtomicReference",
        "java.util.concurrent.atomic.DoubleAdder$SerializationProxy",
        "java.util.concurrent.atomic.LongAdder$SerializationProxy",
        "java.util.Collections$AsLIFOQueue", "java.util.Collections$CheckedCollection",
        "java.util.Collections$CheckedList", "java.util.Collections$CheckedMap",
        "java.util.Collections$CheckedNavigableMap", "java.util.Collections$CheckedNavigableSet",
        "java.util.Collections$CheckedQueue", "java.util.Collections$CheckedRandomAccessList",
        "java.util.Collections$CheckedSet", "java.util.Collections$CheckedSortedMap",
        "java.util.Collections$CheckedSortedSet", "java.util.Collections$CopiesList",
        "java.util.Collections$SequencedSetFromMap", "java.util.Collections$UnmodifiableSequencedCollection",
        "java.util.Collections$UnmodifiableSequencedMap", "java.util.Collections$UnmodifiableSequencedSet",
        "java.util.TreeMap$AscendingSubMap", "java.util.TreeMap$DescendingSubMap", "java.util.TreeMap$NavigableSubMap",
        "java.util.concurrent.ConcurrentHashMap$EntrySetView", "java.util.concurrent.ConcurrentHashMap$ValuesView",
        "java.util.concurrent.ConcurrentSkipListMap$SubMap", "java.util.concurrent.LinkedTransferQueue",
        "sun.util.BuddhistCalendar", "sun.util.calendar.ZoneInfo",
        // element types of arrays, such as the one in Arrays.asList("a", 1)
        "java.io.Serializable", "java.lang.CharSequence", "java.lang.Comparable", "java.util.Collection",
        "java.util.List", "java.util.Map", "java.util.Map$Entry", "java.util.Set",
        // the serialized form of ConcurrentHashMap and of the blocking queues contains locks
        "java.util.concurrent.locks.AbstractOwnableSynchronizer",
        "java.util.concurrent.locks.AbstractQueuedSynchronizer",
        "java.util.concurrent.locks.AbstractQueuedSynchronizer$ConditionObject",
        "java.util.concurrent.locks.ReentrantLock", "java.util.concurrent.locks.ReentrantLock$FairSync",
        "java.util.concurrent.locks.ReentrantLock$NonfairSync", "java.util.concurrent.locks.ReentrantLock$Sync",
    };

    /** Kotlin's standard library, without lambdas, lazy values, exceptions and reflection. */
    private static final String[] KOTLIN = {
        "kotlin.Pair", "kotlin.Result", "kotlin.Result$Failure", "kotlin.Triple",
        "kotlin.collections.EmptyList", "kotlin.collections.EmptyMap", "kotlin.collections.EmptySet",
        "kotlin.collections.builders.SerializedCollection", "kotlin.collections.builders.SerializedMap",
        "kotlin.enums.EnumEntriesSerializationProxy",
        "kotlin.text.CharCategory", "kotlin.text.CharDirectionality", "kotlin.text.Regex$Serialized",
        "kotlin.text.RegexOption",
        "kotlin.time.DurationUnit", "kotlin.time.InstantSerialized", "kotlin.uuid.UuidSerialized",
        // element types of arrays, such as the one in listOf(a, b)
        "kotlin.enums.EnumEntries", "kotlin.text.Regex", "kotlin.time.Instant", "kotlin.uuid.Uuid",
    };

    private final Set<String> classes = new HashSet<>();
    /** Their classes, but not those of the packages below … */
    private final Set<String> packages = new HashSet<>();
    /** … and these with all below; each ends in a dot. */
    private final Set<String> trees = new HashSet<>();

    private AllowList() {
    }

    /**
     * Returns a list of the JDK and Kotlin value types and the given patterns.
     *
     * @param patterns {@code com.acme.Order} for a class, {@code com.acme.*} for a package, {@code com.acme.**} for a
     *     package and its subpackages
     * @throws IllegalArgumentException if a pattern is malformed
     */
    public static AllowList of(Collection<String> patterns) {
        AllowList list = new AllowList();
        Arrays.asList(JDK).forEach(list::add);
        Arrays.asList(KOTLIN).forEach(list::add);
        patterns.forEach(list::add);
        return list;
    }

    private void add(String pattern) {
        String name = WILDCARD.matcher(pattern).replaceFirst("");
        if (!CLASS_NAME.matcher(name).matches()) {
            throw new IllegalArgumentException("\"" + pattern
                    + "\" is not a valid class name or pattern; expected com.acme.Order, com.acme.* or com.acme.**");
        }
        if (pattern.endsWith(".**")) {
            trees.add(name + ".");
        } else if (pattern.endsWith(".*")) {
            packages.add(name);
        } else {
            classes.add(name);
        }
    }

    /** @param className a class or array name as returned by {@link Class#getName} */
    public boolean allows(String className) {
        String name = elementOf(className);
        return name.isEmpty() || classes.contains(name) || packages.contains(packageOf(name))
                || trees.stream().anyMatch(name::startsWith);
    }

    /** The class that an array is made of in the end; empty for a primitive type. */
    static String elementOf(String name) {
        if (!name.startsWith("[")) {
            return name;
        }
        int at = name.lastIndexOf('[') + 1;
        return name.startsWith("L", at) && name.endsWith(";") ? name.substring(at + 1, name.length() - 1) : "";
    }

    private static String packageOf(String name) {
        return name.substring(0, Math.max(0, name.lastIndexOf('.')));
    }
}
