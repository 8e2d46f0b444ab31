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
        String platform = System.getProperty("os.name") + " (" + System.getProperty("os.arch") + ")";
        String architecture = BundledProgram.architecture(System::getProperty);
        if (architecture == null) {
            throw new IllegalStateException("the bundled vxc does not run on " + platform + ": it needs Linux on"
                    + " x86-64 or arm64. Run this jar in a Linux container or in WSL 2, or use the vxc of the container"
                    + " image (see docs/operators/containers.md). The Java client, io.bop:vxc-client, reads and"
                    + " writes the data of an embedded node on every platform (see docs/developers/java.md)");
        }
        BundledProgram program =
                BundledProgram.find(BundledVxc.class.getClassLoader(), "io/bop/vxc/cli/" + architecture + "/", "vxc");
        if (program == null) {
            throw new IllegalStateException("this artifact was built without vxc for " + platform
                    + ". To include it, run tools/package static and then mvn install");
        }
        return program.unpack(new Directories(System::getenv, System::getProperty));
    }
}
