package io.bop.vxc.cli;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Paths;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Passes arguments on byte for byte. The JVM replaces the bytes that are invalid in its locale, which in a container is
 * often ASCII, so vxc would store other keys and values than were given. Such arguments are read from /proc instead,
 * and passed in escaped form through a shell.
 */
final class CommandLine {
    /** The x protects trailing newlines from the command substitution. */
    private static final String UNESCAPE =
            "for a do shift; a=$(printf %bx \"$a\"); set -- \"$@\" \"${a%x}\"; done; exec \"$0\" \"$@\"";

    private CommandLine() {
    }

    /** Returns the command that runs the program with the arguments of this JVM's main method. */
    static List<String> of(String program, String[] arguments) throws IOException {
        Charset locale = Charset.forName(System.getProperty("sun.jnu.encoding", Charset.defaultCharset().name()));
        List<String> command = new ArrayList<>(Arrays.asList(arguments));
        command.add(0, program);
        if (Arrays.stream(arguments).allMatch(argument -> survives(argument, locale))) {
            return command;
        }
        String[] given = new String(Files.readAllBytes(Paths.get("/proc/self/cmdline")), ISO_8859_1).split("\0", -1);
        int first = given.length - 1 - arguments.length; // the last NUL is followed by an empty string
        for (int i = 0; i < arguments.length; i++) {
            byte[] bytes = first < 0 ? null : given[first + i].getBytes(ISO_8859_1);
            if (bytes == null || !new String(bytes, locale).equals(arguments[i])) { // as with an @argfile
                throw new IOException("cannot pass on arguments that are not valid " + locale + " text; give them on"
                        + " the command line, or set LC_ALL=C.UTF-8");
            }
            command.set(i + 1, escape(bytes));
        }
        command.addAll(0, Arrays.asList("/bin/sh", "-c", UNESCAPE));
        return command;
    }

    /** Depending on its version, the JVM encodes the arguments of a child in the locale's or the default charset. */
    private static boolean survives(String argument, Charset locale) {
        return argument.indexOf('\uFFFD') < 0
                && Arrays.equals(argument.getBytes(locale), argument.getBytes(Charset.defaultCharset()));
    }

    private static String escape(byte[] bytes) {
        StringBuilder escaped = new StringBuilder();
        for (byte each : bytes) {
            if (each < 0 || each == '\\') {
                escaped.append("\\0").append(Integer.toOctalString(each & 0xff)); // always three digits
            } else {
                escaped.append((char) each);
            }
        }
        return escaped.toString();
    }
}
