package io.bop.vxc.tls;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** A PKCS #12 trust store, and optionally a key store. They may be the same file. */
final class KeyStores extends TlsSource {
    private final KeyStoreFile keys; // null: none
    private final KeyStoreFile trust;

    KeyStores(KeyStoreFile keys, KeyStoreFile trust) {
        this.keys = keys;
        this.trust = trust;
    }

    @Override
    byte[][] load() throws IOException {
        return new byte[][] {SmallFile.read(trust.file, FILE_SIZE_MAX), trust.loadPasswordFile(),
            keys == null ? null : SmallFile.read(keys.file, FILE_SIZE_MAX),
            keys == null ? null : keys.loadPasswordFile()};
    }

    @Override
    TlsFiles parse(byte[][] loaded) throws IOException {
        List<X509Certificate> trusted = trusted(trust.open(loaded[0], trust.password(loaded[1])));
        if (keys == null) {
            return new TlsFiles(trust.file, trusted, null, null, null);
        }
        char[] password = keys.password(loaded[3]);
        KeyStore store = keys.open(loaded[2], password);
        try {
            String alias = onlyKey(store);
            List<X509Certificate> chain = new ArrayList<>();
            for (Certificate certificate : store.getCertificateChain(alias)) {
                chain.add((X509Certificate) certificate);
            }
            PrivateKey key = (PrivateKey) store.getKey(alias, password);
            if (!PrivateKeys.fit(key, chain.get(0).getPublicKey())) {
                throw new IOException(keys.file + ": the key \"" + alias + "\" does not match its certificate");
            }
            return new TlsFiles(trust.file, trusted, keys.file, chain, key);
        } catch (GeneralSecurityException e) {
            throw new IOException(keys.file + ": cannot read the private key; its password must be the same as the"
                    + " store's (" + e.getMessage() + ")", e);
        }
    }

    private List<X509Certificate> trusted(KeyStore store) throws IOException {
        List<X509Certificate> found = new ArrayList<>();
        try {
            for (String alias : Collections.list(store.aliases())) {
                if (store.isCertificateEntry(alias)) {
                    found.add((X509Certificate) store.getCertificate(alias));
                }
            }
        } catch (GeneralSecurityException e) {
            throw new IOException(trust.file + ": " + e.getMessage(), e);
        }
        if (found.isEmpty()) {
            throw new IOException(trust.file + ": the trust store contains no trusted certificate; add ca.crt with"
                    + " keytool -importcert");
        }
        return found;
    }

    private String onlyKey(KeyStore store) throws IOException, GeneralSecurityException {
        List<String> found = new ArrayList<>();
        for (String alias : Collections.list(store.aliases())) {
            if (store.getCertificateChain(alias) != null) {
                found.add(alias);
            }
        }
        if (found.size() != 1) {
            throw new IOException(keys.file + ": expected one private key with a certificate, found "
                    + (found.isEmpty() ? "none" : String.join(", ", found)));
        }
        return found.get(0);
    }
}
