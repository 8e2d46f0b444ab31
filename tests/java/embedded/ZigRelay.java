import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;

/**
 * Makes java.exe act as zig under Wine, where zig for Windows does not work: {@code java cc} and {@code java version}
 * run the classes below. They pass their arguments through files in CLASSPATH to wine-build, which runs zig for Linux.
 */
final class ZigRelay {
    private static final long POLL_MS = 20;

    private ZigRelay() {
    }

    static void run(String command, String[] arguments) throws IOException, InterruptedException {
        Path relay = Path.of(System.getenv("CLASSPATH"));
        StringBuilder request = new StringBuilder(System.getProperty("user.dir") + '\0' + command + '\0');
        for (String argument : arguments) {
            request.append(argument).append('\0');
        }
        Files.writeString(relay.resolve("partial"), request.toString().replace("Z:\\", "/").replace('\\', '/'));
        Files.move(relay.resolve("partial"), relay.resolve("request"), StandardCopyOption.ATOMIC_MOVE);
        while (Files.exists(relay.resolve("request"))) {
            Thread.sleep(POLL_MS);
        }
        System.out.print(Files.readString(relay.resolve("out")));
        System.err.print(Files.readString(relay.resolve("err")));
        System.exit(Integer.parseInt(Files.readString(relay.resolve("status")).trim()));
    }
}

final class cc {
    public static void main(String[] arguments) throws IOException, InterruptedException {
        ZigRelay.run("cc", arguments);
    }
}

final class version {
    public static void main(String[] arguments) throws IOException, InterruptedException {
        ZigRelay.run("version", arguments);
    }
}
