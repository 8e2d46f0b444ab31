package io.bop.vxc.tls;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;

/** The authorities that certify servers, and optionally the client's certificate, as read from files. */
final class TlsFiles {
    private final Path authoritiesFile;
    private final List<X509Certificate> authorities;
    private final Path certificateFile;
    private final List<X509Certificate> certificates; // the client's first; null: it has none
    private final PrivateKey key;
    volatile boolean denied; // the cluster has denied a client that used them

    TlsFiles(Path authoritiesFile, List<X509Certificate> authorities, Path certificateFile,
            List<X509Certificate> certificates, PrivateKey key) {
        this.authoritiesFile = authoritiesFile;
        this.authorities = authorities;
        this.certificateFile = certificateFile;
        this.certificates = certificates;
        this.key = key;
    }

    /**
     * A reload never replaces valid files with invalid ones. The rules are those of {@code vxc_tls_context_reload}.
     *
     * @throws IOException the old files stay in use
     */
    void checkReplaces(TlsFiles old) throws IOException {
        if (!hasValidAuthority() && old.hasValidAuthority()) {
            throw new IOException(authoritiesFile + ": no CA certificate is currently valid: the certificate for "
                    + NodeCertificate.names(authorities.get(0)) + " " + Chain.dateProblem(authorities.get(0)));
        }
        if (old.certificates == null) {
            return;
        }
        if (certificates == null) {
            throw new IOException(old.certificateFile + ": the client certificate and key no longer exist");
        }
        Chain before = new Chain(old.certificates, old.authorities);
        if (before.firstInvalid() != null) {
            return;
        }
        Chain chain = new Chain(certificates, authorities);
        X509Certificate invalid = chain.firstInvalid();
        if (invalid != null) {
            throw new IOException(certificateFile + ": the certificate for " + NodeCertificate.names(invalid) + " "
                    + Chain.dateProblem(invalid));
        }
        if (!NodeCertificate.hasClientName(certificates.get(0))
                && NodeCertificate.hasClientName(old.certificates.get(0))) {
            throw new IOException(certificateFile + ": the certificate has no DNS or URI subject alternative name, so"
                    + " it cannot identify a user");
        }
        // Clients may have another authority than nodes, so the issuer need not be among the trusted ones.
        boolean complete = chain.isComplete() && (!chain.isLoneSelfSigned() || before.isLoneSelfSigned());
        if (!chain.isTrusted() && !complete && !chain.endsLike(before) && !old.denied) {
            throw new IOException(certificateFile + ": the certificate chain ends at the unknown issuer "
                    + chain.last().getIssuerX500Principal() + "; append the missing intermediate certificates to"
                    + " the file");
        }
    }

    private boolean hasValidAuthority() {
        return authorities.stream().anyMatch(Chain::isValid);
    }

    /** For one connection, to a server whose certificate must have this name. */
    SSLContext context(String serverName) throws IOException {
        try {
            SSLContext context = SSLContext.getInstance(Tls.PROTOCOL);
            context.init(certificates == null ? null : new KeyManager[] {new OwnCertificate(certificates, key)},
                    new TrustManager[] {new ServerTrust(authorities, authoritiesFile, serverName)}, null);
            return context;
        } catch (NoSuchAlgorithmException e) {
            throw new IOException("Java " + System.getProperty("java.version") + " does not support TLS 1.3; use Java"
                    + " 8u272 (Oracle: 8u261), or Java 11 or later", e);
        } catch (GeneralSecurityException e) {
            throw new IOException("cannot initialize TLS: " + e.getMessage(), e);
        }
    }
}
