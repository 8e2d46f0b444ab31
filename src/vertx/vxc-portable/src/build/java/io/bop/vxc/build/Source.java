package io.bop.vxc.build;

import java.io.IOException;
import java.io.InputStream;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.GZIPInputStream;
import org.apache.tools.tar.TarEntry;
import org.apache.tools.tar.TarInputStream;

/** An entry of tools/packaging/sources.txt, which describes the format. */
final class Source {
    /** Bytes read from one file of an untrusted archive. The largest listed file has less than a tenth of this. */
    private static final int FILE_SIZE_MAX = 4 << 20;

    final String id;
    final String title;
    final List<String> urls = new ArrayList<>();
    String debianPath;
    private final Map<String, String> hashes = new LinkedHashMap<>();

    private Source(String id, String title) {
        this.id = id;
        this.title = title;
    }

    static List<Source> read(Path list) throws IOException {
        List<Source> sources = new ArrayList<>();
        Source source = null;
        for (String line : Files.readAllLines(list)) {
            if (line.isEmpty() || line.startsWith("#")) {
                continue;
            }
            String[] words = line.split(" +", 3);
            if (words[0].equals("source")) {
                source = new Source(words[1], words[2]);
                sources.add(source);
            } else if (words[0].equals("debian")) {
                source.debianPath = words[1];
            } else if (words[0].equals("url")) {
                source.urls.add(words[1]);
            } else {
                source.hashes.put(words[1], words[0]);
            }
        }
        return sources;
    }

    /** Returns the contents of the listed files by name, or fails unless all have their hashes. */
    Map<String, byte[]> verifiedFiles(Path archive) throws IOException {
        Map<String, byte[]> files = new HashMap<>();
        try (InputStream in = Files.newInputStream(archive);
                TarInputStream tar = new TarInputStream(new GZIPInputStream(in))) {
            for (TarEntry entry = tar.getNextEntry(); entry != null; entry = tar.getNextEntry()) {
                String name = entry.getName().substring(entry.getName().indexOf('/') + 1);
                if (hashes.containsKey(name)) {
                    files.put(name, tar.readNBytes((int) Math.min(entry.getSize(), FILE_SIZE_MAX)));
                }
            }
        } catch (IOException | IllegalArgumentException e) {
            throw new IOException("cannot unpack the archive: " + e, e);
        }
        for (String name : hashes.keySet()) {
            if (!files.containsKey(name)) {
                throw new IOException("cannot unpack " + name + ": not found in the archive");
            }
            String actual = sha256(files.get(name));
            if (!actual.equals(hashes.get(name))) {
                throw new IOException(name + " has the wrong SHA-256 " + actual);
            }
        }
        return files;
    }

    private static String sha256(byte[] content) {
        try {
            return String.format("%064x", new BigInteger(1, MessageDigest.getInstance("SHA-256").digest(content)));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this JVM has no SHA-256", e);
        }
    }
}
