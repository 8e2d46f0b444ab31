package io.bop.vxc;

import io.bop.vxc.tls.ClientCredentials;
import io.bop.vxc.tls.KeyStoreFile;
import io.bop.vxc.tls.Tls;
import io.bop.vxc.tls.TokenFile;
import java.nio.file.Paths;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLContext;

/** The TLS and token settings of {@link VxcOptions}, and which of them may be combined. {@code null}: not set. */
final class CredentialOptions {
    /** A PKCS #12 store. */
    static final class Store {
        private final String option;
        String file;
        char[] password;
        String passwordFile;

        Store(String option) {
            this.option = option;
        }

        private void copy(Store other) {
            file = other.file;
            password = other.password;
            passwordFile = other.passwordFile;
        }

        private KeyStoreFile toFile() {
            if (password != null && passwordFile != null) {
                throw new IllegalArgumentException(
                        option + "Password and " + option + "PasswordFile are both set: set only one");
            }
            if (file == null && (password != null || passwordFile != null)) {
                throw new IllegalArgumentException(option + (password != null ? "Password" : "PasswordFile")
                        + " is set, but " + option + " is not");
            }
            return file == null ? null : new KeyStoreFile(Paths.get(file), password,
                    passwordFile == null ? null : Paths.get(passwordFile));
        }
    }

    final Store keyStore = new Store("keyStore");
    final Store trustStore = new Store("trustStore");
    String tls;
    SSLContext sslContext;
    String tlsName;
    String tokenFile;
    ClientCredentials shared;

    CredentialOptions() {
    }

    CredentialOptions(CredentialOptions other) {
        keyStore.copy(other.keyStore);
        trustStore.copy(other.trustStore);
        tls = other.tls;
        sslContext = other.sslContext;
        tlsName = other.tlsName;
        tokenFile = other.tokenFile;
        shared = other.shared;
    }

    /** @throws IllegalArgumentException if settings conflict or a file cannot be used */
    ClientCredentials load() {
        if (shared != null) {
            return shared;
        }
        return new ClientCredentials(loadTls(), tokenFile == null ? null : new TokenFile(Paths.get(tokenFile)));
    }

    private Tls loadTls() {
        KeyStoreFile keys = keyStore.toFile();
        KeyStoreFile trust = trustStore.toFile();
        List<String> sources = new ArrayList<>();
        if (tls != null) {
            sources.add("tls");
        }
        if (keys != null || trust != null) {
            sources.add(keys != null ? "keyStore" : "trustStore");
        }
        if (sslContext != null) {
            sources.add("sslContext");
        }
        if (sources.size() > 1) {
            throw new IllegalArgumentException(String.join(" and ", sources)
                    + " conflict: configure TLS by a directory, by PKCS #12 stores or by an SSLContext");
        }
        if (keys != null && trust == null) {
            throw new IllegalArgumentException("keyStore is set, but trustStore is not: set it to a store with the CA"
                    + " certificates of the nodes");
        }
        if (sources.isEmpty()) {
            if (tlsName != null) {
                throw new IllegalArgumentException("tlsName is set, but TLS is not configured: set tls, trustStore or"
                        + " sslContext");
            }
            return null;
        }
        String name = tlsName == null ? Tls.NODE_NAME : tlsName;
        return tls != null ? Tls.ofDirectory(Paths.get(tls), name)
                : trust != null ? Tls.ofStores(keys, trust, name) : Tls.ofContext(sslContext, name);
    }
}
