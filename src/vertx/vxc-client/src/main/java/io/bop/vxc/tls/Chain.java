package io.bop.vxc.tls;

import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/**
 * A certificate and its issuers, found by their signatures regardless of dates. It explains failures and judges
 * reloads; whether a server is trusted is for {@link ServerTrust} to decide.
 */
final class Chain {
    private static final String AUTHORITY_KEY_ID = "2.5.29.35";

    private final List<X509Certificate> path = new ArrayList<>();
    private final boolean trusted;

    /** @param presented the subject's certificate, then others in any order */
    Chain(List<X509Certificate> presented, List<X509Certificate> authorities) {
        X509Certificate next = presented.get(0);
        while (next != null) {
            X509Certificate subject = next;
            path.add(subject);
            next = authorities.contains(subject) || isSelfSigned(subject) ? null
                    : Stream.concat(authorities.stream(), presented.stream())
                            .filter(issuer -> !path.contains(issuer) && isSignedBy(subject, issuer))
                            .reduce((first, later) -> !isValid(first) && isValid(later) ? later : first)
                            .orElse(null);
        }
        trusted = authorities.contains(last());
    }

    X509Certificate last() {
        return path.get(path.size() - 1);
    }

    /** Whether it reaches one of the authorities. */
    boolean isTrusted() {
        return trusted;
    }

    /** Whether it reaches one of the authorities or a root of its own. */
    boolean isComplete() {
        return trusted || isSelfSigned(last());
    }

    boolean isLoneSelfSigned() {
        return isSelfSigned(path.get(0));
    }

    /** Whether the issuer that it lacks is the one at which the other chain ends. */
    boolean endsLike(Chain other) {
        if (other.isComplete()) {
            return isSignedBy(last(), other.last());
        }
        byte[] keyId = last().getExtensionValue(AUTHORITY_KEY_ID);
        byte[] otherKeyId = other.last().getExtensionValue(AUTHORITY_KEY_ID);
        return last().getIssuerX500Principal().equals(other.last().getIssuerX500Principal())
                && (keyId == null || otherKeyId == null || Arrays.equals(keyId, otherKeyId));
    }

    /** The first certificate that has expired or is not valid yet; {@code null} if there is none. */
    X509Certificate firstInvalid() {
        return path.stream().filter(certificate -> !isValid(certificate)).findFirst().orElse(null);
    }

    static boolean isValid(X509Certificate certificate) {
        Instant now = Instant.now();
        return !now.isAfter(certificate.getNotAfter().toInstant())
                && !now.isBefore(certificate.getNotBefore().toInstant());
    }

    /** The end of a sentence about a certificate that is not valid. */
    static String dateProblem(X509Certificate certificate) {
        Instant now = Instant.now();
        Instant end = certificate.getNotAfter().toInstant();
        return now.isAfter(end) ? "expired at " + end : "is not valid before " + certificate.getNotBefore().toInstant();
    }

    static boolean isSelfSigned(X509Certificate certificate) {
        return isSignedBy(certificate, certificate);
    }

    private static boolean isSignedBy(X509Certificate subject, X509Certificate issuer) {
        if (!subject.getIssuerX500Principal().equals(issuer.getSubjectX500Principal())) {
            return false;
        }
        try {
            subject.verify(issuer.getPublicKey());
            return true;
        } catch (GeneralSecurityException e) {
            return false;
        }
    }
}
