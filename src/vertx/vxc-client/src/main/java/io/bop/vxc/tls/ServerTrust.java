package io.bop.vxc.tls;

import java.net.Socket;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertPathBuilder;
import java.security.cert.CertPathValidator;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.CollectionCertStoreParameters;
import java.security.cert.PKIXBuilderParameters;
import java.security.cert.PKIXCertPathBuilderResult;
import java.security.cert.TrustAnchor;
import java.security.cert.X509CertSelector;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * Accepts the server certificates that the C client accepts, and names the certificate that is wrong. The JDK validates
 * the path, but ignores the dates and constraints of the trusted certificate at its end, so those are checked here.
 */
final class ServerTrust extends X509ExtendedTrustManager {
    private static final int KEY_CERT_SIGN = 5;

    private final List<X509Certificate> authorities;
    private final Path file; // of the authorities
    private final String name;

    ServerTrust(List<X509Certificate> authorities, Path file, String name) {
        this.authorities = authorities;
        this.file = file;
        this.name = name;
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String kind) throws CertificateException {
        List<X509Certificate> presented = Arrays.asList(chain);
        try {
            validatePath(presented);
        } catch (GeneralSecurityException e) {
            throw (CertificateException) explain(presented, e).initCause(e);
        }
        NodeCertificate.check(chain[0], name);
    }

    private void validatePath(List<X509Certificate> presented) throws GeneralSecurityException {
        Set<TrustAnchor> anchors = authorities.stream().filter(Chain::isValid)
                .map(authority -> new TrustAnchor(authority, null)).collect(Collectors.toSet());
        X509CertSelector target = new X509CertSelector();
        target.setCertificate(presented.get(0));
        PKIXBuilderParameters parameters = new PKIXBuilderParameters(anchors, target);
        parameters.setRevocationEnabled(false);
        parameters.addCertStore(CertStore.getInstance("Collection", new CollectionCertStoreParameters(presented)));
        PKIXCertPathBuilderResult found =
                (PKIXCertPathBuilderResult) CertPathBuilder.getInstance("PKIX").build(parameters);
        List<Certificate> path = new ArrayList<>(found.getCertPath().getCertificates());
        X509Certificate anchor = found.getTrustAnchor().getTrustedCert();
        if (path.isEmpty()) {
            return; // the server's own certificate is trusted
        }
        if (Chain.isSelfSigned(anchor)) {
            path.add(anchor); // as its own subject it gets every check, name constraints included
            CertPathValidator.getInstance("PKIX")
                    .validate(CertificateFactory.getInstance("X.509").generateCertPath(path), parameters);
        } else if (anchor.getBasicConstraints() < path.size() - 1
                || anchor.getKeyUsage() != null && !anchor.getKeyUsage()[KEY_CERT_SIGN]) {
            throw new CertPathValidatorException(NodeCertificate.names(anchor) + " is not permitted to issue this"
                    + " certificate chain");
        }
    }

    private CertificateException explain(List<X509Certificate> presented, GeneralSecurityException failure) {
        Chain chain = new Chain(presented, authorities);
        String server = NodeCertificate.describe(presented.get(0));
        X509Certificate invalid = chain.firstInvalid();
        if (invalid != null) {
            return NodeCertificate.outOfDate(invalid.equals(presented.get(0)) ? server
                    : server + " depends on the certificate for " + NodeCertificate.names(invalid) + ", which",
                    invalid);
        }
        return new CertificateException(chain.isTrusted() ? server + " was rejected: " + failure.getMessage()
                : server + " chains to the CA " + chain.last().getIssuerX500Principal() + ", which is not in " + file);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String kind, SSLEngine engine) throws CertificateException {
        checkServerTrusted(chain, kind);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String kind, Socket socket) throws CertificateException {
        checkServerTrusted(chain, kind);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return authorities.toArray(new X509Certificate[0]);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String kind) throws CertificateException {
        throw new CertificateException("this trust manager verifies only servers, not clients");
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String kind, Socket socket) throws CertificateException {
        checkClientTrusted(chain, kind);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String kind, SSLEngine engine) throws CertificateException {
        checkClientTrusted(chain, kind);
    }
}
