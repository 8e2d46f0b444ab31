package io.bop.vxc.vertx.data;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.Serializable;
import java.lang.reflect.Array;
import java.nio.ByteBuffer;
import java.time.LocalTime;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import kotlin.LazyKt;
import kotlin.Pair;
import kotlin.Result;
import kotlin.ResultKt;
import kotlin.Triple;
import kotlin.collections.CollectionsKt;
import kotlin.collections.MapsKt;
import kotlin.collections.SetsKt;
import kotlin.enums.EnumEntriesKt;
import kotlin.jvm.functions.Function0;
import kotlin.jvm.internal.PropertyReference1Impl;
import kotlin.text.CharCategory;
import kotlin.text.CharDirectionality;
import kotlin.text.Regex;
import kotlin.text.RegexOption;
import kotlin.time.DurationUnit;
import kotlin.time.Instant;
import kotlin.uuid.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Which Kotlin types work without {@code serialization.allow}. The calls are those that Kotlin's compiler emits. */
class KotlinTypesTest {
    private static final Values VALUES = new Values(AllowList.of(Collections.emptyList()));

    private static List<Object> buildList(Object... elements) {
        List<Object> list = CollectionsKt.createListBuilder();
        Collections.addAll(list, elements);
        return CollectionsKt.build(list);
    }

    private static Object buildSet(Object element) {
        Set<Object> set = SetsKt.createSetBuilder();
        set.add(element);
        return SetsKt.build(set);
    }

    private static Object buildMap(Object value) {
        Map<Object, Object> map = MapsKt.createMapBuilder();
        map.put("key", value);
        return MapsKt.build(map);
    }

    private static Object result(Object value) throws ReflectiveOperationException {
        return Result.class.getMethod("box-impl", Object.class).invoke(null, value);
    }

    private static void assertRejected(String reason, Executable call) {
        String message = assertThrows(ValueException.class, call).getMessage();
        assertTrue(message.contains(reason), message);
    }

    private static void assertRoundTrip(Object value) {
        Object read = VALUES.decode(VALUES.encode(value));
        assertEquals(value.toString(), read.toString()); // Regex has no equals
    }

    static Stream<Object> collections() {
        return Stream.of(CollectionsKt.emptyList(), SetsKt.emptySet(), MapsKt.emptyMap(), CollectionsKt.listOf(1),
                CollectionsKt.listOf(1, 2), SetsKt.setOf(1, 2), MapsKt.mapOf(new Pair<>(1, 2)), buildList(),
                buildList(1, null), buildList(1, 2, 3).subList(1, 2), buildSet(1), buildMap(1),
                EnumEntriesKt.enumEntries(DurationUnit.values()),
                buildList(LocalTime.of(1, 1, 1, 999_999_999))); // resembles the tag and size of a built set
    }

    @ParameterizedTest
    @MethodSource("collections")
    void collectionsAreAllowed(Object value) {
        assertEquals(value, VALUES.decode(VALUES.encode(value)));
    }

    static Stream<Object> valueTypes() throws ReflectiveOperationException {
        return Stream.of(new Pair<>("a", 1), new Triple<>("a", 1, null), result("done"),
                new Regex("a+", RegexOption.IGNORE_CASE), RegexOption.LITERAL, CharCategory.CONTROL,
                CharDirectionality.WHITESPACE, DurationUnit.DAYS, Uuid.Companion.fromLongs(1, 2),
                Instant.Companion.fromEpochSeconds(1, 999_999_999));
    }

    @ParameterizedTest
    @MethodSource("valueTypes")
    void valueTypesAreAllowedAloneAndInLists(Object value) {
        Object[] arguments = (Object[]) Array.newInstance(value.getClass(), 2);
        Arrays.fill(arguments, value);
        assertRoundTrip(value);
        assertRoundTrip(CollectionsKt.listOf(arguments));
        assertRoundTrip(buildList(arguments));
    }

    @Test
    void codeAndForeignContentsAreRejected() {
        assertRejected("LazyImpl is not allowed", () -> VALUES.encode(LazyKt.lazyOf(1)));
        assertRejected("Lambda is not allowed", () -> VALUES.encode((Function0<Integer> & Serializable) () -> 1));
        assertRejected("Reference1Impl is not allowed",
                () -> VALUES.encode(new PropertyReference1Impl(String.class, "length", "length()I", 0)));
        assertRejected("IllegalStateException is not allowed",
                () -> VALUES.encode(result(ResultKt.createFailure(new IllegalStateException()))));
    }

    static Stream<UnaryOperator<Object>> containers() {
        return Stream.of(element -> buildList(element), KotlinTypesTest::buildSet, KotlinTypesTest::buildMap,
                element -> new Pair<>(1, element));
    }

    @ParameterizedTest
    @MethodSource("containers")
    void theDepthLimitApplies(UnaryOperator<Object> wrap) {
        byte[] deep = VALUES.encode(Stream.iterate("leaf", wrap).skip(20).findFirst().get());
        assertRejected("depth 10", () -> new Values(AllowList.of(Collections.emptyList()), 10).decode(deep));
    }

    @ParameterizedTest
    @MethodSource("containers")
    void conditionalWritesCompareTheContents(UnaryOperator<Object> wrap) throws Exception {
        assertTrue(ObjectGraphs.same(wrap.apply("a"), wrap.apply("a")));
        assertFalse(ObjectGraphs.same(wrap.apply("a"), wrap.apply("b")));
    }

    static Stream<Object> emptyBuilders() {
        return Stream.of(buildList(), SetsKt.build(SetsKt.createSetBuilder()), MapsKt.build(MapsKt.createMapBuilder()));
    }

    @ParameterizedTest
    @MethodSource("emptyBuilders")
    void aCorruptSizeIsRejectedBeforeItIsAllocated(Object empty) {
        byte[] bytes = VALUES.encode(empty);
        ByteBuffer.wrap(bytes).putInt(bytes.length - Integer.BYTES - 1, 1_000_000); // before the end marker
        assertRejected("claims 1000000 elements", () -> VALUES.decode(bytes));
    }
}
