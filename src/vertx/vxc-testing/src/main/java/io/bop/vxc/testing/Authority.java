package io.bop.vxc.testing;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import javax.net.ServerSocketFactory;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** A certificate authority of a test, by openssl: each certificate is in a folder with ca.crt, tls.crt and tls.key. */
public final class Authority {
    private static final char[] PASSWORD = "of no use".toCharArray();
    private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern("yyyyMMddHHmmss'Z'")
            .withZone(ZoneOffset.UTC);
    private static final String SETTINGS = String.join("\n",
            "[ca]", "default_ca = here",
            "[here]", "database = index.txt", "new_certs_dir = .", "rand_serial = yes", "default_md = sha256",
            "policy = any", "unique_subject = no", "copy_extensions = copy",
            "[any]", "commonName = supplied", "");

    private final Path folder;

    /** @param folder where it is, or is to be */
    public Authority(Path folder) {
        this.folder = folder;
        if (Files.exists(folder.resolve("ca.crt"))) {
            return;
        }
        try {
            Files.createDirectories(folder);
            Files.write(folder.resolve("settings"), SETTINGS.getBytes(UTF_8));
            Files.createFile(folder.resolve("index.txt"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        run("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "30",
                "-subj", "/CN=" + folder.getFileName(), "-keyout", "ca.key", "-out", "ca.crt");
    }

    /** Whether PATH has OpenSSL 3 or later. Windows comes with none, and macOS with LibreSSL. */
    public static boolean isAvailable() {
        try {
            Process process = new ProcessBuilder("openssl", "version").redirectErrorStream(true).start();
            try (BufferedReader output = new BufferedReader(new InputStreamReader(process.getInputStream(), UTF_8))) {
                return output.lines().anyMatch(line -> line.matches("OpenSSL [3-9].*"));
            }
        } catch (IOException e) {
            return false;
        }
    }

    /** For a month, from yesterday on. */
    public Path issue(String... names) {
        return issue(Duration.ofDays(-1), Duration.ofDays(30), names);
    }

    /**
     * Makes a key and its certificate.
     *
     * @param from when it begins, from now on
     * @param until when it ends
     * @param names as openssl has them: DNS:node.vxc.internal, IP:127.0.0.1
     * @return the folder
     */
    public Path issue(Duration from, Duration until, String... names) {
        try {
            Path made = Files.createTempDirectory(folder, "issued-");
            String in = made.getFileName() + "/";
            run("req", "-new", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                    "-subj", "/CN=somebody", "-addext", "subjectAltName=" + String.join(",", names),
                    "-keyout", in + "tls.key", "-out", in + "asked");
            run("ca", "-batch", "-notext", "-config", "settings", "-cert", "ca.crt", "-keyfile", "ca.key",
                    "-startdate", TIME.format(Instant.now().plus(from)), "-enddate",
                    TIME.format(Instant.now().plus(until)), "-in", in + "asked", "-out", in + "tls.crt");
            Files.copy(folder.resolve("ca.crt"), made.resolve("ca.crt"), StandardCopyOption.REPLACE_EXISTING);
            return made;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** With ca.crt alone: for a client without a certificate. */
    public Path trusting() {
        try {
            Path made = Files.createTempDirectory(folder, "trusting-");
            Files.copy(folder.resolve("ca.crt"), made.resolve("ca.crt"));
            return made;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Of servers that show the certificate in that folder. */
    public ServerSocketFactory sockets(Path issued) {
        return context(issued).getServerSocketFactory();
    }

    /** Writes the key and certificate in that folder to a PKCS #12 file beside them. */
    public Path keyStore(Path issued, String password) {
        String in = issued.getFileName() + "/";
        run("pkcs12", "-export", "-inkey", in + "tls.key", "-in", in + "tls.crt", "-passout", "pass:" + password,
                "-out", in + "store");
        return issued.resolve("store");
    }

    /** Writes a PKCS #12 file that trusts this authority. */
    public Path trustStore(String password) {
        Path file = folder.resolve("trust.p12");
        try (OutputStream out = Files.newOutputStream(file)) {
            trusted().store(out, password.toCharArray());
            return file;
        } catch (IOException | GeneralSecurityException e) {
            throw new IllegalStateException(file + " cannot be written", e);
        }
    }

    private KeyStore trusted() throws IOException, GeneralSecurityException {
        try (InputStream authority = Files.newInputStream(folder.resolve("ca.crt"))) {
            KeyStore trusted = KeyStore.getInstance("PKCS12");
            trusted.load(null, null);
            trusted.setCertificateEntry("ca", CertificateFactory.getInstance("X.509").generateCertificate(authority));
            return trusted;
        }
    }

    public SSLContext context(Path issued) {
        try (InputStream store = Files.newInputStream(keyStore(issued, new String(PASSWORD)))) {
            KeyStore keys = KeyStore.getInstance("PKCS12");
            keys.load(store, PASSWORD);
            KeyManagerFactory own = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
            own.init(keys, PASSWORD);
            TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
            trust.init(trusted());
            SSLContext context = SSLContext.getInstance("TLSv1.3");
            context.init(own.getKeyManagers(), trust.getTrustManagers(), null);
            return context;
        } catch (IOException | GeneralSecurityException e) {
            throw new IllegalStateException("the certificate in " + issued + " cannot be used", e);
        }
    }

    /** Runs openssl in the folder of this authority. */
    public void run(String... arguments) {
        List<String> command = new ArrayList<>(Arrays.asList("openssl"));
        command.addAll(Arrays.asList(arguments));
        Path log = folder.resolve("openssl.log");
        try {
            Process process = new ProcessBuilder(command).directory(folder.toFile()).redirectErrorStream(true)
                    .redirectOutput(log.toFile()).start();
            process.getOutputStream().close();
            if (!process.waitFor(60, TimeUnit.SECONDS) || process.exitValue() != 0) {
                process.destroyForcibly();
                throw new IllegalStateException(command + ": " + new String(Files.readAllBytes(log), UTF_8));
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot run openssl: " + e.getMessage(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }
}
