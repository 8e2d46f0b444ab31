package io.bop.vxc.portable;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HashMap;
import java.util.Map;
import java.util.zip.CRC32;
import java.util.zip.DataFormatException;
import java.util.zip.Deflater;
import java.util.zip.Inflater;

/** The module "algorithms" of host.h. */
final class HostAlgorithms implements Host_Algorithms {
    private final PagedMemory memory;
    private final byte[] chunk = new byte[64 << 10];
    private final CRC32 crc = new CRC32();
    private final Map<Integer, MessageDigest> digests = new HashMap<>();

    HostAlgorithms(PagedMemory memory) {
        this.memory = memory;
    }

    /** Copies what fits into the chunk, and returns its size. */
    private int load(int address, int size) {
        int part = Math.min(size, chunk.length);
        memory.read(address, chunk, part);
        return part;
    }

    @Override
    public int crc32(int address, int size) {
        crc.reset();
        for (int done = 0; done < size; done += chunk.length) {
            crc.update(chunk, 0, load(address + done, size - done));
        }
        return (int) crc.getValue();
    }

    @Override
    public int compare(int a, int b, int size) {
        return memory.compare(a, b, size);
    }

    private MessageDigest digest(int id) {
        try {
            if (!digests.containsKey(id)) {
                digests.put(id, MessageDigest.getInstance("SHA-256"));
            }
            return digests.get(id);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e); // every JVM has it
        }
    }

    @Override
    public void digestUpdate(int id, int address, int size) {
        for (int done = 0; done < size; done += chunk.length) {
            digest(id).update(chunk, 0, load(address + done, size - done));
        }
    }

    @Override
    public void digestFinish(int id, int out) {
        memory.write(out, digest(id).digest());
        digests.remove(id);
    }

    @Override
    public int deflate(int in, int inSize, int out, int capacity, int level) {
        Deflater deflater = new Deflater(level);
        byte[] bytes = new byte[capacity];
        deflater.setInput(memory.readBytes(in, inSize));
        deflater.finish();
        int size = deflater.deflate(bytes);
        boolean finished = deflater.finished();
        deflater.end();
        memory.write(out, bytes, 0, size);
        return finished ? size : -1;
    }

    @Override
    public int inflate(int in, int inSize, int out, int capacity) {
        Inflater inflater = new Inflater();
        byte[] bytes = new byte[capacity];
        inflater.setInput(memory.readBytes(in, inSize));
        try {
            int size = inflater.inflate(bytes);
            memory.write(out, bytes, 0, size);
            return inflater.finished() ? size : -1;
        } catch (DataFormatException e) {
            return -1;
        } finally {
            inflater.end();
        }
    }
}
