package io.bop.vxc.tls;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;

/** A directory with {@code ca.crt}, and optionally the client's {@code tls.crt} and {@code tls.key}. */
final class PemDirectory extends TlsSource {
    private final Path directory;
    private final Path authorities;
    private final Path certificate;
    private final Path key;

    PemDirectory(Path directory) {
        this.directory = directory;
        authorities = directory.resolve("ca.crt");
        certificate = directory.resolve("tls.crt");
        key = directory.resolve("tls.key");
    }

    @Override
    byte[][] load() throws IOException {
        if (!Files.isDirectory(directory)) {
            throw new IOException(directory + ": no such directory; expected a directory with ca.crt and, optionally,"
                    + " tls.crt and tls.key");
        }
        return new byte[][] {SmallFile.read(authorities, FILE_SIZE_MAX), optional(certificate), optional(key)};
    }

    /** A dangling link is an error, not an absent file. */
    private static byte[] optional(Path file) throws IOException {
        return Files.notExists(file, LinkOption.NOFOLLOW_LINKS) ? null : SmallFile.read(file, FILE_SIZE_MAX);
    }

    @Override
    TlsFiles parse(byte[][] loaded) throws IOException {
        if ((loaded[1] == null) != (loaded[2] == null)) {
            throw new IOException((loaded[1] == null ? certificate : key) + ": no such file, although "
                    + (loaded[1] == null ? key : certificate).getFileName() + " exists; a client certificate"
                    + " requires both");
        }
        List<X509Certificate> trusted = new Pem(authorities, loaded[0]).certificates();
        if (loaded[1] == null) {
            return new TlsFiles(authorities, trusted, certificate, null, null);
        }
        List<X509Certificate> chain = new Pem(certificate, loaded[1]).certificates();
        PrivateKey secret = new Pem(key, loaded[2]).key();
        if (!PrivateKeys.fit(secret, chain.get(0).getPublicKey())) {
            throw new IOException(key + ": the key does not match the first certificate in " + certificate);
        }
        return new TlsFiles(authorities, trusted, certificate, chain, secret);
    }
}
