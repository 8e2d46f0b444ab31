package io.bop.vxc.tls;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/** What a node's own certificate must satisfy, whoever has issued it: dates, usage and name, as in the C client. */
final class NodeCertificate {
    /** Names of a certificate that a message shows: enough to recognise it. */
    private static final int NAMES_SHOWN_MAX = 8;
    /** Kinds of subject alternative names, with the numbers of RFC 5280. */
    private static final int DNS = 2;
    private static final int URI = 6;
    private static final int ADDRESS = 7;
    private static final int DIGITAL_SIGNATURE = 0;
    private static final String SERVER_AUTH = "1.3.6.1.5.5.7.3.1";
    private static final String ANY_USAGE = "2.5.29.37.0";
    private static final String OCTET = "(25[0-5]|2[0-4]\\d|1?\\d?\\d)";
    private static final Pattern IP_ADDRESS = Pattern.compile(OCTET + "(\\." + OCTET + "){3}|[0-9a-fA-F]*:.*");

    private NodeCertificate() {
    }

    /** @throws CertificateException states what is wrong */
    static void check(X509Certificate certificate, String name) throws CertificateException {
        if (!Chain.isValid(certificate)) {
            throw outOfDate(describe(certificate), certificate);
        }
        List<String> purposes = certificate.getExtendedKeyUsage();
        if (purposes != null && !purposes.contains(SERVER_AUTH) && !purposes.contains(ANY_USAGE)) {
            throw new CertificateException(describe(certificate) + " lacks the extended key usage serverAuth");
        }
        if (certificate.getKeyUsage() != null && !certificate.getKeyUsage()[DIGITAL_SIGNATURE]) {
            throw new CertificateException(describe(certificate) + " lacks the key usage digitalSignature");
        }
        boolean matches = isAddress(name)
                ? alternativeNames(certificate, ADDRESS).stream().anyMatch(each -> isSameAddress(each, name))
                : alternativeNames(certificate, DNS).stream().anyMatch(each -> matchesHost(each, name));
        if (!matches) {
            throw new CertificateException(alternativeNames(certificate, DNS, URI, ADDRESS).isEmpty()
                    ? describe(certificate) + " has no subject alternative name; it needs one for " + name
                    : "the server's certificate is for " + names(certificate) + ", not for " + name);
        }
    }

    static CertificateException outOfDate(String description, X509Certificate certificate) {
        return new CertificateException(
                description + " " + Chain.dateProblem(certificate) + "; the local time is " + Instant.now());
    }

    static String describe(X509Certificate certificate) {
        return "the server's certificate (for " + names(certificate) + ")";
    }

    static boolean isAddress(String name) {
        return IP_ADDRESS.matcher(name).matches();
    }

    private static boolean isSameAddress(String one, String other) {
        try {
            return isAddress(one) && InetAddress.getByName(one).equals(InetAddress.getByName(other)); // no lookup
        } catch (UnknownHostException e) {
            return false;
        }
    }

    /** A wildcard is the whole first label, stands for exactly one label, and is followed by at least two. */
    private static boolean matchesHost(String certified, String host) {
        String pattern = certified.toLowerCase(Locale.ROOT);
        String name = host.toLowerCase(Locale.ROOT);
        if (!pattern.startsWith("*.") || pattern.indexOf('.', 2) < 0) {
            return pattern.equals(name);
        }
        int dot = name.indexOf('.');
        return dot > 0 && name.substring(dot).equals(pattern.substring(1));
    }

    /** Whether it has a name of a kind by which a node finds a user. */
    static boolean hasClientName(X509Certificate certificate) {
        return !alternativeNames(certificate, DNS, URI).isEmpty();
    }

    /** For messages: its alternative names, or else its subject. */
    static String names(X509Certificate certificate) {
        List<String> names = alternativeNames(certificate, DNS, URI, ADDRESS);
        if (names.isEmpty()) {
            return certificate.getSubjectX500Principal().toString();
        }
        String shown = String.join(", ", names.subList(0, Math.min(names.size(), NAMES_SHOWN_MAX)));
        return names.size() > NAMES_SHOWN_MAX ? shown + " and others" : shown;
    }

    private static List<String> alternativeNames(X509Certificate certificate, Integer... kinds) {
        List<String> names = new ArrayList<>();
        try {
            Collection<List<?>> all = certificate.getSubjectAlternativeNames();
            if (all != null) {
                all.stream().filter(one -> Arrays.asList(kinds).contains(one.get(0)))
                        .forEach(one -> names.add(String.valueOf(one.get(1))));
            }
        } catch (CertificateParsingException e) {
            // a malformed extension certifies no name
        }
        return names;
    }
}
