package io.bop.vxc.portable;

import static com.dylibso.chicory.runtime.Memory.PAGE_SIZE;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.dylibso.chicory.runtime.WasmRuntimeException;
import com.dylibso.chicory.wasm.types.MemoryLimits;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PagedMemoryTest {
    private static final int PAGES = 8;

    private final PagedMemory memory = (PagedMemory) new PagedMemory().withLimits(new MemoryLimits(PAGES));

    /** Close to a page boundary, and at least two pages below the end. */
    private static int address(Random random) {
        return (2 + random.nextInt(PAGES - 4)) * PAGE_SIZE - random.nextInt(10);
    }

    @Test
    void behavesLikeOneArray() {
        Random random = new Random(1);
        byte[] bytes = new byte[PAGES * PAGE_SIZE];
        ByteBuffer model = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
        for (int step = 0; step < 2000; step++) {
            int at = address(random);
            int other = address(random);
            int size = random.nextInt(random.nextBoolean() ? 20 : 2 * PAGE_SIZE);
            long value = random.nextLong();
            switch (random.nextInt(6)) {
                case 0:
                    memory.writeShort(at, (short) value);
                    model.putShort(at, (short) value);
                    break;
                case 1:
                    memory.writeI32(at, (int) value);
                    model.putInt(at, (int) value);
                    break;
                case 2:
                    memory.writeLong(at, value);
                    model.putLong(at, value);
                    break;
                case 3:
                    memory.fill((byte) (value & 1), at, at + size);
                    Arrays.fill(bytes, at, at + size, (byte) (value & 1));
                    break;
                case 4:
                    memory.copy(at, other, size);
                    System.arraycopy(bytes, other, bytes, at, size);
                    break;
                default:
                    byte[] data = new byte[size];
                    random.nextBytes(data);
                    memory.write(at, data);
                    System.arraycopy(data, 0, bytes, at, size);
            }
            assertEquals(model.getShort(other), memory.readShort(other));
            assertEquals(model.getInt(other), memory.readInt(other));
            assertEquals(model.getLong(other), memory.readLong(other));
            assertEquals(Integer.signum(Arrays.compareUnsigned(bytes, at, at + size, bytes, other, other + size)),
                    Integer.signum(memory.compare(at, other, size)));
            assertArrayEquals(Arrays.copyOfRange(bytes, PAGE_SIZE, bytes.length),
                    memory.readBytes(PAGE_SIZE, bytes.length - PAGE_SIZE));
        }
    }

    @Test
    void nullPointersAndStackOverflowsTrap() {
        int stack = memory.mappings.map(null, PAGE_SIZE);
        int next = memory.mappings.map(null, PAGE_SIZE);
        memory.writeI32(next, 1);
        assertThrows(WasmRuntimeException.class, () -> memory.readInt(8));
        assertThrows(WasmRuntimeException.class, () -> memory.readInt(PAGES * PAGE_SIZE));
        assertThrows(WasmRuntimeException.class, () -> memory.writeI32(next - 4, 1));
        memory.writeI32(stack, 1);
        memory.mappings.unmap(stack);
        assertThrows(WasmRuntimeException.class, () -> memory.readInt(stack));
        assertEquals(0, memory.readInt(memory.mappings.map(null, PAGE_SIZE)));
    }

    @Test
    void heapAndMappingsStayApart() {
        assertEquals(PAGES, memory.grow(PagedMemory.HEAP_PAGES_MAX - PAGES));
        assertEquals(-1, memory.grow(1));
        assertEquals((PagedMemory.HEAP_PAGES_MAX + 1) * PAGE_SIZE, memory.mappings.map(null, 1 << 30));
        assertEquals(-Errno.ENOMEM, memory.mappings.map(null, 128 << 20));
    }

    @Test
    void aMappedFileSeesWritesAndOutgrowsTheCache(@TempDir Path directory) throws IOException {
        Path path = directory.resolve("file");
        try (FileChannel channel = FileChannel.open(path, CREATE, READ, WRITE)) {
            OpenFile file = new OpenFile(path, channel, 0);
            int pages = Mappings.LOADED_PAGES_MAX + 1;
            int map = memory.mappings.map(file, (long) pages * PAGE_SIZE);
            byte[] bytes = {1, 2, 3, 4};
            assertEquals(0, memory.readInt(map + PAGE_SIZE - 2));

            file.write(ByteBuffer.wrap(bytes), PAGE_SIZE - 2);
            memory.mappings.update(path, PAGE_SIZE - 2, bytes, bytes.length);
            assertEquals(0x04030201, memory.readInt(map + PAGE_SIZE - 2));

            file.write(ByteBuffer.wrap(bytes), 0); // without an update, so it shows only once the page was dropped
            assertEquals(0, memory.readInt(map));
            for (int page = 0; page < pages; page++) {
                memory.read(map + page * PAGE_SIZE);
            }
            assertEquals(0x04030201, memory.readInt(map));
        }
    }
}
