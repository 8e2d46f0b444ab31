package io.bop.vxc.tls;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bop.vxc.testing.Authority;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Arrays;
import java.util.Base64;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The files of TLS and tokens: every form that is about, and what is said of those that cannot be used. */
class TlsFilesTest {
    @TempDir
    static Path all;
    private static Authority authority;
    private static Path issued;

    @TempDir
    private Path folder;

    @BeforeAll
    static void makeCertificate() {
        assumeTrue(Authority.isAvailable(), "OpenSSL 3 creates the certificates");
        authority = new Authority(all.resolve("ca"));
        issued = authority.issue("DNS:client.vxc.internal");
    }

    @BeforeEach
    void copy() throws IOException {
        for (String name : Arrays.asList("ca.crt", "tls.crt", "tls.key")) {
            Files.copy(issued.resolve(name), folder.resolve(name), StandardCopyOption.REPLACE_EXISTING);
        }
    }

    private TlsFiles read() throws IOException {
        return new PemDirectory(folder).read(null);
    }

    /** What is wrong, without the folder in front of it. */
    private String refused() {
        String text = assertThrows(IOException.class, this::read).getMessage();
        assertTrue(text.startsWith(folder.toString()), text);
        return text.substring(folder.toString().length()).replace(folder + File.separator, "")
                .replace(File.separatorChar, '/');
    }

    private void write(String name, String text) throws IOException {
        Files.write(folder.resolve(name), text.getBytes(UTF_8));
    }

    private String text(String name) throws IOException {
        return new String(Files.readAllBytes(folder.resolve(name)), UTF_8).replace("\r\n", "\n");
    }

    /** Makes the key anew, in a form of openssl's, with a certificate of its own. */
    private void key(String... arguments) throws IOException {
        authority.run(arguments);
        authority.run("req", "-x509", "-key", folder.resolve("tls.key").toString(), "-days", "2", "-subj", "/CN=x",
                "-out", folder.resolve("tls.crt").toString());
    }

    @Test
    void aFolderIsReadOnceUntilItChanges() throws IOException {
        PemDirectory source = new PemDirectory(folder);
        TlsFiles files = source.read(null);
        assertSame(files, source.read(files));
        Files.delete(folder.resolve("tls.key"));
        Files.delete(folder.resolve("tls.crt"));
        assertNotSame(files, source.read(null), "a client needs no certificate");
        assertThrows(IOException.class, () -> source.read(files), "but does not lose the one that it has");
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "creating a symbolic link needs a privilege")
    void danglingLinksAreErrors() throws IOException {
        for (String name : Arrays.asList("tls.crt", "tls.key")) {
            Files.delete(folder.resolve(name));
            Files.createSymbolicLink(folder.resolve(name), folder.resolve("none"));
        }
        assertEquals("/tls.crt: no such file", refused());
    }

    @Test
    void aDeniedClientAcceptsACertificateOfAnUnknownAuthority() throws IOException {
        Latest<TlsFiles> latest = new Latest<>(new PemDirectory(folder));
        Path next = new Authority(all.resolve("other")).issue("DNS:next");
        for (String name : Arrays.asList("tls.crt", "tls.key")) {
            Files.copy(next.resolve(name), folder.resolve(name), StandardCopyOption.REPLACE_EXISTING);
        }
        assertEquals(0, latest.revision());
        latest.current().denied = true;
        assertEquals(1, latest.revision());
    }

    @Test
    void unusableStoresAreNamed() throws IOException {
        Path keys = authority.keyStore(issued, "right");
        KeyStoreFile trust = new KeyStoreFile(authority.trustStore("right"), "right".toCharArray(), null);
        Path password = folder.resolve("password");
        write("password", "\uFEFFright\r\n");
        KeyStores stores = new KeyStores(new KeyStoreFile(keys, null, password), trust);
        stores.read(null);
        write("password", "secret");
        assertEquals(keys + ": the password in " + password + " is wrong", refused(stores));
        write("password", "\n");
        assertEquals(password + ": the password file is empty", refused(stores));
        assertEquals(keys + ": a password is required", refused(new KeyStores(new KeyStoreFile(keys, null, null),
                trust)));
        assertEquals(trust.file + ": expected one private key with a certificate, found none",
                refused(new KeyStores(trust, trust)));
        assertTrue(refused(new KeyStores(null, new KeyStoreFile(keys, "right".toCharArray(), null)))
                .startsWith(keys + ": the trust store contains no trusted certificate"));
        write("empty", "");
        for (String name : Arrays.asList("ca.crt", "empty")) {
            assertTrue(refused(new KeyStores(null, new KeyStoreFile(folder.resolve(name), null, null)))
                    .startsWith(folder.resolve(name) + ": not a PKCS #12 store"));
        }
    }

    private static String refused(KeyStores stores) {
        return assertThrows(IOException.class, () -> stores.read(null)).getMessage();
    }

    @Test
    void keysOfAllFormsAreRead() throws IOException {
        String out = folder.resolve("tls.key").toString();
        key("genrsa", "-traditional", "-out", out, "2048");
        assertTrue(text("tls.key").contains("BEGIN RSA PRIVATE KEY"));
        read();
        key("genrsa", "-out", out, "2048");
        assertTrue(text("tls.key").contains("BEGIN PRIVATE KEY"));
        read();
        for (String curve : Arrays.asList("prime256v1", "secp384r1", "secp521r1")) {
            key("ecparam", "-name", curve, "-genkey", "-out", out);
            assertTrue(text("tls.key").contains("BEGIN EC PRIVATE KEY"));
            read();
        }
    }

    @Test
    void aCurveMayStandInFrontOfTheKeyAlone() {
        byte[] curve = {0x06, 8, 0x2a, (byte) 0x86, 0x48, (byte) 0xce, 0x3d, 3, 1, 7};
        byte[] key = new byte[39];
        System.arraycopy(new byte[] {0x30, 37, 2, 1, 1, 4, 32}, 0, key, 0, 7);
        key[38] = 5;
        assertEquals("EC", PrivateKeys.ofPkcs8(PrivateKeys.headedEc(key, curve)).getAlgorithm());
        assertThrows(IllegalArgumentException.class, () -> PrivateKeys.headedEc(key, null));
    }

    @Test
    void whatIsMissingIsNamed() throws IOException {
        Files.delete(folder.resolve("tls.key"));
        assertEquals("/tls.key: no such file, although tls.crt exists; a client certificate requires both", refused());
        Files.delete(folder.resolve("ca.crt"));
        assertEquals("/ca.crt: no such file", refused());
        Path none = folder.resolve("none");
        assertEquals(none + ": no such directory; expected a directory with ca.crt and, optionally, tls.crt and"
                + " tls.key",
                assertThrows(IOException.class, () -> new PemDirectory(none).read(null)).getMessage());
    }

    @Test
    void whatIsWrongIsNamed() throws IOException {
        String authorities = text("ca.crt");
        write("ca.crt", "");
        assertEquals("/ca.crt: no certificate found; expected -----BEGIN CERTIFICATE-----", refused());
        write("ca.crt", "for people\r\n" + authorities.substring(0, 100));
        assertEquals("/ca.crt: the CERTIFICATE block that starts at line 2 has no END line", refused());
        write("ca.crt", authorities.replace("MII", "M!I"));
        assertEquals("/ca.crt: the CERTIFICATE block that starts at line 1 is not valid base64", refused());
        write("ca.crt", authorities + authorities.replaceFirst("\nMII.{9}", "\nMIIAAAAAAAAA"));
        assertTrue(refused().startsWith("/ca.crt: cannot parse certificate 2: "), refused());
        write("ca.crt", authorities.replace("\n", "\r\n"));
        read();
        Files.write(folder.resolve("ca.crt"), new byte[(1 << 20) + 1]);
        assertEquals("/ca.crt: the file is larger than 1048576 bytes", refused());
    }

    @Test
    void aKeyThatCannotBeUsedIsNamed() throws IOException {
        String key = text("tls.key");
        write("tls.key", "-----BEGIN EC PRIVATE KEY-----\nMAUCAQEE\n-----END EC PRIVATE KEY-----\n");
        assertEquals("/tls.key: cannot parse the private key: the key is corrupt", refused());
        write("tls.key", key.replaceFirst("\nMI.{9}", "\nMIAAAAAAAAA"));
        assertEquals("/tls.key: cannot parse the private key: the key is corrupt, or is neither an RSA key nor on a"
                + " curve that this Java version supports", refused());
        write("tls.key", text("tls.crt"));
        assertEquals("/tls.key: no private key found; expected -----BEGIN PRIVATE KEY-----", refused());
        authority.run("pkey", "-in", issued.resolve("tls.key").toString(), "-aes256", "-passout", "pass:secret", "-out",
                folder.resolve("tls.key").toString());
        assertTrue(refused().startsWith("/tls.key: encrypted private keys are not supported"), refused());
        Files.copy(authority.issue("DNS:other").resolve("tls.key"), folder.resolve("tls.key"),
                StandardCopyOption.REPLACE_EXISTING);
        assertEquals("/tls.key: the key does not match the first certificate in tls.crt", refused());
    }

    /** A new certificate is copied file by file: in between they do not fit. */
    @Test
    void filesThatDoNotFitLeaveThoseBeforeInUse() throws IOException {
        Latest<TlsFiles> latest = new Latest<>(new PemDirectory(folder));
        TlsFiles first = latest.get();
        Path next = authority.issue("DNS:next");
        Files.copy(next.resolve("tls.crt"), folder.resolve("tls.crt"), StandardCopyOption.REPLACE_EXISTING);
        assertSame(first, latest.get());
        Files.copy(next.resolve("tls.key"), folder.resolve("tls.key"), StandardCopyOption.REPLACE_EXISTING);
        assertNotSame(first, latest.get());
    }

    @Test
    void aTokenIsReadAgainAndNeverShown() throws IOException {
        String secret = Base64.getUrlEncoder().withoutPadding().encodeToString(new byte[32]);
        Path file = folder.resolve("token");
        write("token", "shop-app." + secret + "\n");
        TokenFile token = new TokenFile(file);
        assertArrayEquals(("shop-app." + secret).getBytes(UTF_8), token.get());
        write("token", "other." + secret);
        assertArrayEquals(("other." + secret).getBytes(UTF_8), token.get());
        write("token", "\uFEFF\r\n  third." + secret + " \r\n# a comment\r\n");
        assertArrayEquals(("third." + secret).getBytes(UTF_8), token.get());
        write("token", "other." + secret);
        token.get();
        write("token", "\uFEFF\n");
        assertEquals(file + ": the token file is empty",
                assertThrows(IllegalArgumentException.class, () -> new TokenFile(file)).getMessage());
        write("token", secret);
        assertArrayEquals(("other." + secret).getBytes(UTF_8), token.get());
        String text = assertThrows(IllegalArgumentException.class, () -> new TokenFile(file)).getMessage();
        assertTrue(text.startsWith(file + ": no valid token found"), text);
        assertFalse(text.contains(secret), text);
    }
}
