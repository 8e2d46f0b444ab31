package io.bop.vxc.tls;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/** A file whose first line is the client's authentication token. No message of this class reveals the token. */
public final class TokenFile implements Supplier<byte[]> {
    /** Bytes: a long name and its secret. */
    private static final int SIZE_MAX = 4096;
    /** Name, a dot, and 32 bytes in base64url. */
    private static final Pattern TOKEN = Pattern.compile("\\S+\\.[A-Za-z0-9_-]{43}");

    private final Latest<byte[]> token;

    /** @throws IllegalArgumentException if the file does not contain a token */
    public TokenFile(Path file) {
        token = new Latest<>(before -> read(file, before));
    }

    private static byte[] read(Path file, byte[] before) throws IOException {
        String text = SmallFile.text(SmallFile.read(file, SIZE_MAX)).split("[\r\n]", 2)[0].trim();
        if (text.isEmpty()) {
            throw new IOException(file + ": the token file is empty");
        }
        if (!isToken(text)) {
            throw new IOException(file + ": no valid token found; expected one line, NAME.SECRET, with a secret of 43"
                    + " characters");
        }
        byte[] token = text.getBytes(UTF_8);
        return Arrays.equals(token, before) ? before : token;
    }

    /** Returns whether the text looks like a token, to detect a token that was given in place of a file name. */
    public static boolean isToken(String text) {
        return TOKEN.matcher(text).matches();
    }

    Latest<byte[]> latest() {
        return token;
    }

    /** Returns the token that the file currently contains. */
    @Override
    public byte[] get() {
        return token.get();
    }
}
