package io.bop.vxc.portable;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

import com.dylibso.chicory.runtime.ConstantEvaluators;
import com.dylibso.chicory.runtime.Instance;
import com.dylibso.chicory.runtime.Memory;
import com.dylibso.chicory.runtime.WasmRuntimeException;
import com.dylibso.chicory.wasm.types.ActiveDataSegment;
import com.dylibso.chicory.wasm.types.DataSegment;
import com.dylibso.chicory.wasm.types.MemoryLimits;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.Arrays;

/**
 * The module's memory. A page exists only once it is used, so mappings and stacks can be large.
 *
 * <p>The lowest page is never accessible, which turns a null pointer or an overflow of the main stack into a trap.
 * The heap follows, and the rest of the 2 GiB belongs to {@link Mappings}.
 */
final class PagedMemory implements Memory {
    static final int PAGE_BITS = 16;
    /** 896 MiB: several times the node's memory budget, for requests of the largest size on top of it. */
    static final int HEAP_PAGES_MAX = 14336;

    private static final int MASK = PAGE_SIZE - 1;
    private static final VarHandle SHORTS = MethodHandles.byteArrayViewVarHandle(short[].class, LITTLE_ENDIAN);
    private static final VarHandle INTS = MethodHandles.byteArrayViewVarHandle(int[].class, LITTLE_ENDIAN);
    private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, LITTLE_ENDIAN);

    private final byte[][] pages = new byte[1 << 31 - PAGE_BITS][];
    final Mappings mappings = new Mappings(pages);
    private int initialPages;
    private int heapPages;

    Memory withLimits(MemoryLimits limits) {
        initialPages = limits.initialPages();
        heapPages = initialPages;
        return this;
    }

    private byte[] page(int address) {
        byte[] page = pages[address >>> PAGE_BITS];
        return page != null ? page : fault(address >>> PAGE_BITS);
    }

    private byte[] fault(int number) {
        byte[] page = number > 0 && number < heapPages ? new byte[PAGE_SIZE] : mappings.load(number);
        if (page == null) {
            throw new WasmRuntimeException("invalid memory access in page " + number);
        }
        pages[number] = page;
        return page;
    }

    /** How many of the bytes lie in the page of the first. */
    private static int inPage(int address, int size) {
        return Math.min(size, PAGE_SIZE - (address & MASK));
    }

    // ---- numbers ----

    @Override
    public byte read(int address) {
        return page(address)[address & MASK];
    }

    @Override
    public short readShort(int address) {
        return (address & 1) == 0 ? (short) SHORTS.get(page(address), address & MASK) : (short) readSplit(address, 2);
    }

    @Override
    public long readU16(int address) {
        return readShort(address) & 0xffff;
    }

    @Override
    public int readInt(int address) {
        int at = address & MASK;
        return at <= PAGE_SIZE - 4 ? (int) INTS.get(page(address), at) : (int) readSplit(address, 4);
    }

    @Override
    public long readLong(int address) {
        int at = address & MASK;
        return at <= PAGE_SIZE - 8 ? (long) LONGS.get(page(address), at) : readSplit(address, 8);
    }

    private long readSplit(int address, int size) {
        long value = 0;
        for (int i = 0; i < size; i++) {
            value |= (read(address + i) & 0xffL) << 8 * i;
        }
        return value;
    }

    @Override
    public void writeByte(int address, byte value) {
        page(address)[address & MASK] = value;
    }

    @Override
    public void writeShort(int address, short value) {
        writeSplit(address, 2, value);
    }

    @Override
    public void writeI32(int address, int value) {
        int at = address & MASK;
        if (at <= PAGE_SIZE - 4) {
            INTS.set(page(address), at, value);
        } else {
            writeSplit(address, 4, value);
        }
    }

    @Override
    public void writeLong(int address, long value) {
        int at = address & MASK;
        if (at <= PAGE_SIZE - 8) {
            LONGS.set(page(address), at, value);
        } else {
            writeSplit(address, 8, value);
        }
    }

    private void writeSplit(int address, int size, long value) {
        for (int i = 0; i < size; i++) {
            writeByte(address + i, (byte) (value >>> 8 * i));
        }
    }

    @Override
    public long readF32(int address) {
        return readInt(address);
    }

    @Override
    public float readFloat(int address) {
        return Float.intBitsToFloat(readInt(address));
    }

    @Override
    public void writeF32(int address, float value) {
        writeI32(address, Float.floatToRawIntBits(value));
    }

    @Override
    public long readF64(int address) {
        return readLong(address);
    }

    @Override
    public double readDouble(int address) {
        return Double.longBitsToDouble(readLong(address));
    }

    @Override
    public void writeF64(int address, double value) {
        writeLong(address, Double.doubleToRawLongBits(value));
    }

    // ---- ranges ----

    @Override
    public byte[] readBytes(int address, int size) {
        byte[] bytes = new byte[size];
        read(address, bytes, size);
        return bytes;
    }

    void read(int address, byte[] bytes, int size) {
        for (int done = 0; done < size;) {
            int part = inPage(address + done, size - done);
            System.arraycopy(page(address + done), address + done & MASK, bytes, done, part);
            done += part;
        }
    }

    @Override
    public void write(int address, byte[] bytes, int offset, int size) {
        for (int done = 0; done < size;) {
            int part = inPage(address + done, size - done);
            System.arraycopy(bytes, offset + done, page(address + done), address + done & MASK, part);
            done += part;
        }
    }

    @Override
    public void fill(byte value, int from, int to) {
        for (int at = from; at < to; at += inPage(at, to - at)) {
            if (value == 0 && inPage(at, to - at) == PAGE_SIZE && at >>> PAGE_BITS < heapPages) {
                pages[at >>> PAGE_BITS] = null;
            } else {
                Arrays.fill(page(at), at & MASK, (at & MASK) + inPage(at, to - at), value);
            }
        }
    }

    @Override
    public void copy(int to, int from, int size) {
        boolean backwards = to > from && to - from < size;
        for (int left = size; left > 0;) {
            int part = backwards ? Math.min(left, Math.min(to + left - 1 & MASK, from + left - 1 & MASK) + 1)
                    : inPage(to + size - left, inPage(from + size - left, left));
            int at = backwards ? left - part : size - left;
            System.arraycopy(page(from + at), from + at & MASK, page(to + at), to + at & MASK, part);
            left -= part;
        }
    }

    /** As memcmp(). */
    int compare(int a, int b, int size) {
        for (int done = 0; done < size;) {
            int part = inPage(a + done, inPage(b + done, size - done));
            int left = a + done & MASK;
            int right = b + done & MASK;
            int order = Arrays.compareUnsigned(page(a + done), left, left + part, page(b + done), right, right + part);
            if (order != 0) {
                return order;
            }
            done += part;
        }
        return 0;
    }

    // ---- size and initial contents ----

    @Override
    public int pages() {
        return heapPages;
    }

    @Override
    public int grow(int count) {
        if (count < 0 || count > HEAP_PAGES_MAX - heapPages) {
            return -1;
        }
        heapPages += count;
        return heapPages - count;
    }

    @Override
    public int initialPages() {
        return initialPages;
    }

    @Override
    public int maximumPages() {
        return HEAP_PAGES_MAX;
    }

    @Override
    public void zero() {
        Arrays.fill(pages, null);
    }

    @Override
    public void initialize(Instance instance, DataSegment[] segments) {
        for (DataSegment segment : segments) {
            ActiveDataSegment active = (ActiveDataSegment) segment;
            long address = ConstantEvaluators.computeConstantValue(instance, active.offsetInstructions())[0];
            write((int) address, active.data());
        }
    }

    // ---- only for modules with shared memory ----

    @Override
    public boolean shared() {
        return false;
    }

    @Override
    public void initPassiveSegment(int segment, int address, int offset, int size) {
        throw notShared();
    }

    @Override
    public void drop(int segment) {
        throw notShared();
    }

    @Override
    public Object lock(int address) {
        throw notShared();
    }

    @Override
    public int waitOn(int address, int expected, long timeout) {
        throw notShared();
    }

    @Override
    public int waitOn(int address, long expected, long timeout) {
        throw notShared();
    }

    @Override
    public int notify(int address, int count) {
        throw notShared();
    }

    private static WasmRuntimeException notShared() {
        return new WasmRuntimeException("the memory is not shared");
    }
}
