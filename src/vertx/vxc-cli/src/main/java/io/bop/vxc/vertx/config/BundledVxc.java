package io.bop.vxc.vertx.config;

import java.io.IOException;
import java.nio.file.Path;

/** The vxc in this jar. The class is in this package to use its unpacking code; the build relocates both. */
public final class BundledVxc {
    private BundledVxc() {
    }

    /**
     * Returns the executable file, unpacked into the user's cache or else the temporary directory.
     *
     * @throws IllegalStateException if the jar has no program for this platform
     */
    public static Path unpack() throws IOException {
        String system = System.getProperty("os.name");
        String processor = System.getProperty("os.arch");
        if (!BundledProgram.runsOn(system, processor)) {
            throw new IllegalStateException("the bundled vxc does not run on " + system + " (" + processor + "): it"
                    + " needs Linux on x86-64 or arm64. Run this jar in a Linux container or in WSL 2, or use the vxc"
                    + " of the container image (see docs/containers.md)");
        }
        return new BundledProgram(BundledVxc.class.getClassLoader(), "io/bop/vxc/cli/", "vxc")
                .unpack(null, null, new Directories(System::getenv, System::getProperty), System.err::println);
    }
}
