package io.bop.vxc.vertx.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The log file of a node. The node appends to it directly, because a pipe would close with the JVM that started the
 * node. Every owner follows it, and the supervisor rotates it. Used by one thread at a time, except
 * for {@link #excerpt}.
 */
final class NodeLog {
    /** Bytes above which the log is rotated. One older file is kept. */
    static final int FILE_SIZE_MAX = 4 << 20;
    /** Bytes read at a time, the newest ones: a program that is not vxcd may write without end. */
    private static final int READ_SIZE_MAX = 64 << 10;
    /** How much of the log an error message shows, in lines and in characters. */
    private static final int LINES_SHOWN = 10;
    private static final int SHOWN_MAX = 2000;
    /** Warnings and errors, in the text and JSON formats. */
    private static final Pattern FORWARDED = Pattern.compile(
            "warning: |\\d\\S+ (warn|error) |\\{.*?\"level\":\"(warn|error)\"");
    private static final Pattern TIME_AND_LEVEL = Pattern.compile("^(warning:|\\d\\S+ warn|\\d\\S+) ");

    private final Path file;
    private long forwarded; // offset of the first line that has not been examined
    private volatile long launched; // offset at the last launch

    NodeLog(Path file) {
        this.file = file;
        forwarded = size();
    }

    /** Returns the destination for the output of a new process. */
    ProcessBuilder.Redirect redirect() throws IOException {
        createPrivately(file);
        rotate();
        launched = size();
        return ProcessBuilder.Redirect.appendTo(file.toFile());
    }

    /** Passes on the new lines that the application's operator should see. */
    void forward(Consumer<String> warn) {
        long size = size();
        if (size < forwarded) {
            forwarded = 0; // rotated
        }
        long from = Math.max(forwarded, size - READ_SIZE_MAX);
        byte[] bytes = read(from, size);
        int end = bytes.length;
        while (end > 0 && bytes[end - 1] != '\n') {
            end--;
        }
        if (end == 0) {
            return;
        }
        if (from > forwarded) {
            warn.accept("vxcd logs faster than its warnings are forwarded; see " + file);
        }
        forwarded = from + end;
        for (String line : new String(bytes, 0, end, UTF_8).split("\r?\n")) {
            if (FORWARDED.matcher(line).lookingAt()) {
                warn.accept("vxcd: " + printable(TIME_AND_LEVEL.matcher(line).replaceFirst("")));
            }
        }
    }

    /** Copies and truncates a large log, because the node keeps it open. On a full disk it only truncates. */
    void rotate() {
        rotateAbove(FILE_SIZE_MAX);
    }

    /** Rotates a log that the supervisor should have rotated long ago, and so is probably paused. */
    void rotateIfOverdue() {
        rotateAbove(2L * FILE_SIZE_MAX);
    }

    private void rotateAbove(long sizeMax) {
        long size = size();
        if (size <= sizeMax) {
            return;
        }
        byte[] kept = read(size - FILE_SIZE_MAX, size);
        Path older = file.resolveSibling(file.getFileName() + ".1");
        try (RandomAccessFile current = new RandomAccessFile(file.toFile(), "rw")) {
            current.setLength(0);
            forwarded = 0;
            launched = 0;
            createPrivately(older);
            try (OutputStream out = new FileOutputStream(older.toFile())) {
                out.write(kept);
            }
        } catch (IOException e) {
            // The node reports a failing disk itself.
        }
    }

    /** Returns the last lines since the launch, as the end of a sentence. */
    String excerpt() {
        long size = size();
        String text = new String(read(Math.max(launched, size - SHOWN_MAX), size), UTF_8);
        String[] lines = text.split("\r?\n");
        return text.trim().isEmpty() ? " and produced no output" : ":\n" + Arrays.stream(lines)
                .skip(Math.max(0, lines.length - LINES_SHOWN)).map(NodeLog::printable)
                .collect(Collectors.joining("\n"));
    }

    private static String printable(String line) {
        return line.replace('\t', ' ').replaceAll("\\p{Cntrl}", "?");
    }

    private static void createPrivately(Path path) throws IOException {
        try {
            Files.createFile(path, Directories.PRIVATE_FILE);
        } catch (FileAlreadyExistsException e) {
            // It is appended to or overwritten.
        }
    }

    private long size() {
        return file.toFile().length();
    }

    private byte[] read(long from, long to) {
        if (to <= from) {
            return new byte[0];
        }
        try (RandomAccessFile in = new RandomAccessFile(file.toFile(), "r")) {
            byte[] bytes = new byte[(int) (to - from)];
            in.seek(from);
            in.readFully(bytes);
            return bytes;
        } catch (IOException e) {
            return new byte[0]; // removed or rotated meanwhile
        }
    }
}
