package io.bop.vxc.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Paths;
import java.nio.file.StandardOpenOption;

/** Tests record speed but never assert it: the limits are in tests/bench/limits/java.txt. */
public final class Measure {
    private Measure() {
    }

    /**
     * Appends a measurement to the file $VXC_MEASUREMENTS, if that is set. The name is prefixed with the CTest name,
     * because several tests run the same code.
     */
    public static void report(String name, long value) {
        String file = System.getenv("VXC_MEASUREMENTS");
        if (file == null || file.isEmpty()) {
            return;
        }
        String line = System.getProperty("test.name", "java") + "." + name + " " + value + "\n";
        try {
            Files.write(Paths.get(file), line.getBytes(StandardCharsets.UTF_8), StandardOpenOption.CREATE,
                    StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
