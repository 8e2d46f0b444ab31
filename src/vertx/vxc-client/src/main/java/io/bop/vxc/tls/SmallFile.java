package io.bop.vxc.tls;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/** Reads a file that is small, or is not what it should be. */
final class SmallFile {
    private static final int BLOCK_SIZE = 8192;

    private SmallFile() {
    }

    /** The contents as UTF-8, without a byte order mark and surrounding white space. */
    static String text(byte[] contents) {
        String text = new String(contents, UTF_8).trim();
        return text.startsWith("\uFEFF") ? text.substring(1).trim() : text;
    }

    /** @throws IOException names the file, and why it cannot be read */
    static byte[] read(Path file, int sizeMax) throws IOException {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        byte[] block = new byte[BLOCK_SIZE];
        try (InputStream in = Files.newInputStream(file)) {
            for (int size = in.read(block); size >= 0; size = in.read(block)) {
                all.write(block, 0, size);
                if (all.size() > sizeMax) {
                    throw new IOException("the file is larger than " + sizeMax + " bytes");
                }
            }
        } catch (NoSuchFileException e) {
            throw new IOException(file + ": no such file", e);
        } catch (AccessDeniedException e) {
            throw new IOException(file + ": permission denied", e);
        } catch (IOException e) {
            throw new IOException(file + ": " + e.getMessage(), e);
        }
        return all.toByteArray();
    }
}
