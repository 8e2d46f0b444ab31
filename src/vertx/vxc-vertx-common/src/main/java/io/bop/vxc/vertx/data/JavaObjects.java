package io.bop.vxc.vertx.data;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InvalidClassException;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.io.ObjectStreamClass;
import java.io.ObjectStreamException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Java serialization behind an allow-list, which every class but an enum has to be on, at writing as at reading, before
 * it is used. Bounds of depth, references and array lengths are added to the JVM's own filter (Java 9, and Java 8
 * since its update 121); without one nothing is read.
 */
final class JavaObjects {
    /**
     * The default limit of objects within objects; a superclass with fields counts as one too. A thread stack of 1 MiB,
     * the JVM's default, holds about 450 levels of HashMaps.
     */
    static final int DEPTH_MAX = 256;
    /** Objects and references to them in one value. */
    static final int REFERENCES_MAX = 1_000_000;
    /**
     * Elements of an array: as many as the value has bytes, for each takes one at least, so that a header cannot claim
     * memory that its value does not fill; but what an empty collection sets aside is always granted.
     */
    static final int ARRAY_LENGTH_GRANTED = 64;
    /**
     * Milliseconds of reading one value. Hashing sets that share their elements, which are such sets, takes width^depth
     * steps. The clock is looked at before each element, and adding one takes no longer than building it did.
     */
    static final int READ_MS_MAX = 5000;
    private static final String KOTLIN_BUILDERS = "kotlin.collections.builders.";
    private static final Class<?> COPIES_LIST = Collections.nCopies(1, "").getClass();

    private final AllowList allowed;
    private final int depthMax;
    private final int readMsMax;

    JavaObjects(AllowList allowed, int depthMax, int readMsMax) {
        this.allowed = allowed;
        this.depthMax = depthMax;
        this.readMsMax = readMsMax;
    }

    byte[] write(Object value) throws Exception {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (Output output = new Output(bytes)) {
            output.writeObject(value);
        }
        byte[] written = bytes.toByteArray();
        read(written); // what is too deep or large, or refuses itself, fails now rather than in whoever reads it
        return written;
    }

    Object read(byte[] bytes) throws Exception {
        int lengthMax = Math.max(bytes.length, ARRAY_LENGTH_GRANTED);
        try (Input input = new Input(new TimedInput(bytes, readMsMax), lengthMax)) {
            SerialFilter filter = SerialFilter.install(input, "maxdepth=" + depthMax + ";maxrefs=" + REFERENCES_MAX
                    + ";maxarray=" + lengthMax);
            try {
                return input.readObject();
            } catch (InvalidClassException e) {
                if (filter.rejectedByJvm() != null) {
                    throw new ValueException(filter.rejectedByJvm() + " is rejected by the JVM's deserialization "
                            + "filter: check jdk.serialFilter and jdk.serialFilterFactory", e);
                } else if (e.classname == null && String.valueOf(e.getMessage()).contains("REJECTED")) {
                    throw new ValueException("a serialized object exceeds a limit: depth " + depthMax
                            + " (serialization.maxDepth in vxc.json), " + REFERENCES_MAX
                            + " references, array length no greater than its size in bytes, or a limit of the JVM's"
                            + " deserialization filter", e);
                }
                throw e;
            }
        }
    }

    private void check(String className, String verb) {
        if (!allowed.allows(className) && !isEnum(AllowList.elementOf(className))) {
            throw new ValueException(AllowList.elementOf(className) + " is not allowed to be " + verb
                    + ": add it to serialization.allow in vxc.json, or make it a ClusterSerializable");
        }
    }

    /** A stream only names a constant. It cannot create one, or set its fields. */
    private static boolean isEnum(String className) {
        try {
            return Classes.load(className).isEnum();
        } catch (ClassNotFoundException | LinkageError e) {
            return false;
        }
    }

    private final class Output extends ObjectOutputStream {
        private boolean failed;

        Output(OutputStream out) throws IOException {
            super(out);
            enableReplaceObject(true);
        }

        /** A reader refuses a list that is longer than its bytes, which could exhaust the memory of its users. */
        @Override
        protected Object replaceObject(Object object) {
            int copies = COPIES_LIST.isInstance(object) ? ((List<?>) object).size() : 0;
            return copies > ARRAY_LENGTH_GRANTED && copies <= REFERENCES_MAX
                    ? Collections.unmodifiableList(new ArrayList<>((List<?>) object)) : object;
        }

        @Override
        protected void annotateClass(Class<?> type) {
            // the stream ends with its own failure, which is thrown behind it and says what is wrong
            failed = failed || ObjectStreamException.class.isAssignableFrom(type);
            if (!failed) {
                check(type.getName(), "serialized");
            }
        }

        @Override
        protected void annotateProxyClass(Class<?> type) {
            throw new ValueException("dynamic proxies are not allowed to be serialized");
        }
    }

    private final class Input extends ObjectInputStream {
        private final int lengthMax;
        private boolean hasKotlinBuilder;
        private boolean sizeMayFollow;

        Input(InputStream in, int lengthMax) throws IOException {
            super(in);
            this.lengthMax = lengthMax;
        }

        @Override
        public byte readByte() throws IOException {
            byte value = super.readByte();
            sizeMayFollow = hasKotlinBuilder && (value == 0 || value == 1);
            return value;
        }

        /**
         * Kotlin's built collections read a tag of 0 or 1 and a size, and allocate that size without consulting the
         * filter. Only the stack identifies the reader, which is slow and therefore checked last.
         */
        @Override
        public int readInt() throws IOException {
            int value = super.readInt();
            if (sizeMayFollow && value > lengthMax && Arrays.stream(new Throwable().getStackTrace()).limit(2)
                    .anyMatch(frame -> frame.getClassName().startsWith(KOTLIN_BUILDERS))) {
                throw new ValueException("a serialized object exceeds a limit: a Kotlin collection claims " + value
                        + " elements, which is more than its size in bytes");
            }
            sizeMayFollow = false;
            return value;
        }

        @Override
        protected Class<?> resolveClass(ObjectStreamClass description) throws ClassNotFoundException {
            check(description.getName(), "deserialized");
            hasKotlinBuilder |= description.getName().startsWith(KOTLIN_BUILDERS);
            return Classes.load(description.getName());
        }

        @Override
        protected Class<?> resolveProxyClass(String[] interfaces) {
            throw new ValueException("dynamic proxies are not allowed to be deserialized");
        }
    }

    /** Read in bulk at least once for each object and reference. */
    private static final class TimedInput extends ByteArrayInputStream {
        private final int limitMs;
        private final long endNs;

        TimedInput(byte[] bytes, int limitMs) {
            super(bytes);
            this.limitMs = limitMs;
            endNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(limitMs);
        }

        @Override
        public synchronized int read(byte[] target, int at, int size) {
            if (System.nanoTime() - endNs > 0) {
                throw new ValueException("deserializing an object took more than " + limitMs + " ms");
            }
            return super.read(target, at, size);
        }
    }
}
