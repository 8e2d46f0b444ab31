package io.bop.vxc.portable;

import static com.dylibso.chicory.runtime.Memory.PAGE_SIZE;
import static io.bop.vxc.portable.PagedMemory.PAGE_BITS;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;

/**
 * mmap() for the pages above the heap. A file is not mapped by the operating system, because Windows could then neither
 * shrink nor replace it. Its pages are read when they are used, and updated when this process writes to the file.
 */
final class Mappings {
    /** 64 MiB of files. Beyond that, all pages of files are dropped and read again when needed. */
    static final int LOADED_PAGES_MAX = 1024;

    private static final class Mapping {
        final int first;
        final int end;
        /** null for anonymous memory. */
        final OpenFile file;

        Mapping(int first, int end, OpenFile file) {
            this.first = first;
            this.end = end;
            this.file = file;
        }
    }

    private final byte[][] pages;
    private final TreeMap<Integer, Mapping> byFirstPage = new TreeMap<>();
    private int loadedPages;

    Mappings(byte[][] pages) {
        this.pages = pages;
    }

    /** Returns the address, or -ENOMEM. An inaccessible page precedes each mapping, and so guards each stack. */
    int map(OpenFile file, long size) {
        int count = (int) (size + PAGE_SIZE - 1 >>> PAGE_BITS);
        int first = PagedMemory.HEAP_PAGES_MAX + 1;
        for (Mapping next : byFirstPage.values()) {
            if (first + count < next.first) {
                break;
            }
            first = next.end + 1;
        }
        if (first + count >= pages.length) { // the address after the last byte must be positive too
            return -Errno.ENOMEM;
        }
        byFirstPage.put(first, new Mapping(first, first + count, file));
        return first << PAGE_BITS;
    }

    void unmap(int address) {
        Mapping mapping = byFirstPage.remove(address >>> PAGE_BITS);
        Arrays.fill(pages, mapping.first, mapping.end, null);
    }

    /** The contents of a page, or null if it is not mapped. Beyond the end of a file, they are zero. */
    byte[] load(int number) {
        Map.Entry<Integer, Mapping> below = byFirstPage.floorEntry(number);
        if (below == null || number >= below.getValue().end) {
            return null;
        }
        Mapping mapping = below.getValue();
        byte[] page = new byte[PAGE_SIZE];
        if (mapping.file != null) {
            if (++loadedPages > LOADED_PAGES_MAX) {
                dropFiles();
            }
            try {
                mapping.file.read(ByteBuffer.wrap(page), (long) (number - mapping.first) << PAGE_BITS);
            } catch (IOException e) {
                throw new UncheckedIOException("cannot read " + mapping.file.path, e);
            }
        }
        return page;
    }

    /** After a file was truncated, or a write has failed with an unknown result. */
    void dropFiles() {
        loadedPages = 0;
        for (Mapping mapping : byFirstPage.values()) {
            if (mapping.file != null) {
                Arrays.fill(pages, mapping.first, mapping.end, null);
            }
        }
    }

    boolean isMapped(Path path) {
        for (Mapping mapping : byFirstPage.values()) {
            if (mapping.file != null && mapping.file.isAt(path)) {
                return true;
            }
        }
        return false;
    }

    /** After the bytes were written to the file, through any descriptor. */
    void update(Path path, long offset, byte[] bytes, int size) {
        for (Mapping mapping : byFirstPage.values()) {
            for (int done = 0; mapping.file != null && mapping.file.isAt(path) && done < size;) {
                long number = mapping.first + (offset + done >>> PAGE_BITS);
                int at = (int) ((offset + done) % PAGE_SIZE);
                int part = Math.min(size - done, PAGE_SIZE - at);
                if (number < mapping.end && pages[(int) number] != null) {
                    System.arraycopy(bytes, done, pages[(int) number], at, part);
                }
                done += part;
            }
        }
    }
}
