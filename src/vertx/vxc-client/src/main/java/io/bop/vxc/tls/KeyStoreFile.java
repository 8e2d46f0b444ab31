package io.bop.vxc.tls;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.UnrecoverableKeyException;

/** A PKCS #12 file and the source of its password. No message shows the password. Immutable. */
public final class KeyStoreFile {
    /** Bytes: far more than any passphrase. */
    private static final int PASSWORD_FILE_SIZE_MAX = 4096;

    final Path file;
    private final char[] password;
    private final Path passwordFile;

    /** At most one of {@code password} and {@code passwordFile} is not {@code null}. */
    public KeyStoreFile(Path file, char[] password, Path passwordFile) {
        this.file = file;
        this.password = password;
        this.passwordFile = passwordFile;
    }

    byte[] loadPasswordFile() throws IOException {
        return passwordFile == null ? null : SmallFile.read(passwordFile, PASSWORD_FILE_SIZE_MAX);
    }

    /** @param loaded the result of {@link #loadPasswordFile} */
    char[] password(byte[] loaded) throws IOException {
        if (loaded == null) {
            return password == null ? new char[0] : password;
        }
        String text = SmallFile.text(loaded);
        if (text.isEmpty()) {
            throw new IOException(passwordFile + ": the password file is empty");
        }
        return text.toCharArray();
    }

    KeyStore open(byte[] contents, char[] secret) throws IOException {
        try {
            KeyStore store = KeyStore.getInstance("PKCS12");
            store.load(new ByteArrayInputStream(contents), secret);
            return store;
        } catch (IOException | GeneralSecurityException | RuntimeException e) {
            if (e.getCause() instanceof UnrecoverableKeyException) {
                throw new IOException(file + ": " + (passwordFile != null ? "the password in " + passwordFile
                        + " is wrong" : password != null ? "the password is wrong" : "a password is required"), e);
            }
            throw new IOException(file + ": not a PKCS #12 store that this Java version can read (" + e + ")", e);
        }
    }
}
