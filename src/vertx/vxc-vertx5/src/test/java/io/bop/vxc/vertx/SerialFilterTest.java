package io.bop.vxc.vertx;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.testing.Jvm;
import io.bop.vxc.vertx.data.AllowList;
import io.bop.vxc.vertx.data.ValueException;
import io.bop.vxc.vertx.data.Values;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.ObjectInputFilter;
import java.io.ObjectOutputStream;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.Collections;
import java.util.Date;
import java.util.List;
import java.util.function.BinaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The JVM's deserialization filter, the allow-list and the limits all apply. A JVM's filter can be set only once. */
class SerialFilterTest {
    private static final String BIT_SET_REJECTED = "java.util.BitSet is rejected by the JVM's deserialization filter";

    @TempDir
    private Path directory;

    /** Decodes values that another program wrote, and prints the outcomes. */
    public static final class Reader {
        public static void main(String[] arguments) throws IOException {
            read("date", new Date(0));
            read("bits", new BitSet());
            read("nested", Collections.singletonList(new BitSet()));
            read("array", new int[10]);
            read("file", new File("name"));
            Object deep = "leaf";
            for (int i = 0; i < 6; i++) {
                deep = Collections.singletonList(deep);
            }
            read("deep", deep);
        }

        private static void read(String name, Object value) throws IOException {
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            bytes.write(new byte[] {'o', ':'});
            try (ObjectOutputStream output = new ObjectOutputStream(bytes)) {
                output.writeObject(value);
            }
            try {
                new Values(AllowList.of(List.of()), 5).decode(bytes.toByteArray());
                System.out.println(name + ": read");
            } catch (ValueException e) {
                System.out.println(name + ": " + e.getMessage());
            }
        }
    }

    /** Gives each new stream a filter and, like the JDK's default factory, lets the application replace it. */
    public static final class Factory implements BinaryOperator<ObjectInputFilter> {
        @Override
        public ObjectInputFilter apply(ObjectInputFilter current, ObjectInputFilter requested) {
            return requested != null ? requested : ObjectInputFilter.Config.createFilter("!java.util.BitSet");
        }
    }

    private void check(String option, String array) {
        String output = Jvm.run(directory, 0, option, "-cp", System.getProperty("java.class.path"),
                Reader.class.getName());
        for (String expected : List.of("date: read", "bits: " + BIT_SET_REJECTED, "nested: " + BIT_SET_REJECTED,
                "array: " + array, "file: java.io.File is not allowed to be deserialized",
                "deep: a serialized object exceeds a limit: depth 5")) {
            assertTrue(output.contains(expected), () -> expected + " is missing from:\n" + output);
        }
    }

    @Test
    void theJvmWideFilterApplies() {
        check("-Djdk.serialFilter=maxarray=9;maxdepth=100;!java.util.BitSet;*", "int[] is rejected by the JVM's");
    }

    @Test
    void theFilterOfAFactoryApplies() {
        if (Runtime.version().feature() >= 17) { // older JVMs have no filter factories
            check("-Djdk.serialFilterFactory=" + Factory.class.getName(), "read");
        }
    }
}
