package io.bop.vxc.portable;

import com.dylibso.chicory.runtime.Instance;
import java.io.IOException;

/** Runs vxcd, which has been compiled from WebAssembly, on the services that src/portable/host.h declares. */
public final class Main implements Host_ModuleImports {
    /** The status of vxcd for a fatal error. */
    static final int FATAL = 70;

    private final PagedMemory memory = new PagedMemory();
    private final HostThreads threads = new HostThreads();
    private final HostAlgorithms algorithms = new HostAlgorithms(memory);
    private final HostFiles files = new HostFiles(memory, threads);
    private final HostProcess process = new HostProcess(memory, threads);
    private final HostSockets sockets = new HostSockets(memory, threads);
    private final Wasi wasi;

    private Main(String[] arguments) throws IOException {
        wasi = new Wasi(memory, process, arguments, () -> TemporaryDirectory.removeIfAbandoned(files));
    }

    public static void main(String[] arguments) throws IOException {
        Thread.setDefaultUncaughtExceptionHandler(Main::crash);
        Main main = new Main(arguments);
        Instance instance = Instance.builder(Vxcd.load())
                .withImportValues(main.toImportValues())
                .withMachineFactory(Vxcd::create)
                .withMemoryFactory(main.memory::withLimits)
                .withStart(false)
                .build();
        main.threads.runMain(new Host_ModuleExports(instance));
        main.wasi.procExit(0);
    }

    /** A trap, a failed check or a full heap. No other thread runs afterwards, because this one has the lock. */
    private static void crash(Thread thread, Throwable cause) {
        try {
            System.err.println("vxc: fatal: " + cause);
            cause.printStackTrace();
        } finally {
            Runtime.getRuntime().halt(FATAL);
        }
    }

    @Override
    public Host_Algorithms algorithms() {
        return algorithms;
    }

    @Override
    public Host_Files files() {
        return files;
    }

    @Override
    public Host_Process process() {
        return process;
    }

    @Override
    public Host_Sockets sockets() {
        return sockets;
    }

    @Override
    public Host_Threads threads() {
        return threads;
    }

    @Override
    public Host_WasiSnapshotPreview1 wasiSnapshotPreview1() {
        return wasi;
    }
}
