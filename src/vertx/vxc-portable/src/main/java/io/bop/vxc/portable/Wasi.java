package io.bop.vxc.portable;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * What wasi-libc needs for main(), getenv(), time(), printf() and exit(). A function returns 0 or an error number. The
 * methods have no {@code @Override}, because not every release of wasi-libc imports all of them.
 */
final class Wasi implements Host_WasiSnapshotPreview1 {
    private static final int CLOCK_REALTIME = 0;

    private final PagedMemory memory;
    private final HostProcess process;
    private final Runnable atExit;
    private final List<String> arguments = new ArrayList<>(List.of("vxcd"));
    private final List<String> variables = new ArrayList<>();

    Wasi(PagedMemory memory, HostProcess process, String[] given, Runnable atExit) {
        this.atExit = atExit;
        this.memory = memory;
        this.process = process;
        arguments.addAll(List.of(given));
        for (Map.Entry<String, String> variable : System.getenv().entrySet()) {
            variables.add(variable.getKey() + "=" + variable.getValue());
        }
    }

    private int measure(List<String> texts, int countOut, int sizeOut) {
        int size = 0;
        for (String text : texts) {
            size += text.getBytes(UTF_8).length + 1;
        }
        memory.writeI32(countOut, texts.size());
        memory.writeI32(sizeOut, size);
        return 0;
    }

    private int copy(List<String> texts, int pointers, int buffer) {
        int at = buffer;
        for (int i = 0; i < texts.size(); i++) {
            byte[] bytes = (texts.get(i) + '\0').getBytes(UTF_8);
            memory.writeI32(pointers + 4 * i, at);
            memory.write(at, bytes);
            at += bytes.length;
        }
        return 0;
    }

    public int argsSizesGet(int countOut, int sizeOut) {
        return measure(arguments, countOut, sizeOut);
    }

    public int argsGet(int pointers, int buffer) {
        return copy(arguments, pointers, buffer);
    }

    public int environSizesGet(int countOut, int sizeOut) {
        return measure(variables, countOut, sizeOut);
    }

    public int environGet(int pointers, int buffer) {
        return copy(variables, pointers, buffer);
    }

    public int clockTimeGet(int clock, long precision, int out) {
        memory.writeLong(out, process.time(clock == CLOCK_REALTIME ? 1 : 0));
        return 0;
    }

    public int fdWrite(int stream, int parts, int count, int sizeOut) {
        int size = 0;
        for (int i = 0; i < count; i++) {
            int result = process.print(stream, memory.readInt(parts + 8 * i), memory.readInt(parts + 8 * i + 4));
            if (result < 0) {
                return -result;
            }
            size += result;
        }
        memory.writeI32(sizeOut, size);
        return 0;
    }

    /** libc asks whether stdout is a terminal. */
    public int fdFdstatGet(int stream, int out) {
        return Errno.EBADF;
    }

    public int fdSeek(int stream, long offset, int origin, int out) {
        return Errno.ESPIPE;
    }

    public int fdClose(int stream) {
        return Errno.EBADF;
    }

    /** The other threads are blocked or wait for the module's lock. */
    public void procExit(int status) {
        atExit.run();
        Runtime.getRuntime().halt(status);
    }
}
