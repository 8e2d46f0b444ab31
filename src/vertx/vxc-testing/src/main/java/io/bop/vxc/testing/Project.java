package io.bop.vxc.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.util.List;

/** The checkout that the tests run in. */
public final class Project {
    private Project() {
    }

    /** A file of it. */
    public static Path file(String name) {
        return Paths.get(System.getProperty("test.root", "../../..")).resolve(name);
    }

    public static List<String> lines(String name) {
        try {
            return Files.readAllLines(file(name), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The folder of vxcd and vxc. */
    public static Path programs() {
        String environment = System.getenv("VXC_BIN");
        return Paths.get(environment != null && !environment.isEmpty() ? environment : System.getProperty("test.bin"))
                .toAbsolutePath().normalize();
    }

    /** The directory of vxcd and vxc of the release in tests/lib/releases.txt, which are built on first use. */
    public static Path releasedPrograms() {
        String commit = lines("tests/lib/releases.txt").stream().filter(line -> !line.startsWith("#"))
                .findFirst().get().split(" ")[0];
        Path programs = file("build/releases/" + commit + "/programs").toAbsolutePath().normalize();
        try {
            if (!Files.isDirectory(programs) && new ProcessBuilder("python3",
                    file("tests/cluster/old_build.py").toString()).inheritIO().start().waitFor() != 0) {
                throw new IllegalStateException("tests/cluster/old_build.py cannot build release " + commit);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
        return programs;
    }
}
