package io.bop.vxc.tls;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/** What a PEM file holds. Every failure names the file and what is wrong with it. */
final class Pem {
    private static final String BEGIN = "-----BEGIN ";
    private static final String END = "-----END ";
    private static final String DASHES = "-----";
    /** That of UTF-8, read as ISO 8859-1. Concatenated files may have it anywhere. */
    private static final String BYTE_ORDER_MARK = "\u00EF\u00BB\u00BF";

    /** The bytes between a BEGIN and its END. */
    private static final class Block {
        final String label;
        final byte[] bytes; // null: they are encrypted

        Block(String label, byte[] bytes) {
            this.label = label;
            this.bytes = bytes;
        }
    }

    private final Path file;
    private final List<Block> blocks = new ArrayList<>();

    /** @param text the content of the file */
    Pem(Path file, byte[] text) throws IOException {
        this.file = file;
        String[] lines = new String(text, ISO_8859_1).replace(BYTE_ORDER_MARK, "")
                .replace(DASHES + BEGIN, DASHES + "\n" + BEGIN) // concatenated files, the first without a line end
                .split("\r\n|\r|\n", -1);
        for (int i = 0; i < lines.length; i++) {
            if (lines[i].trim().startsWith(BEGIN)) {
                i = readBlock(lines, i);
            }
        }
    }

    /** Returns the line where it ends. */
    private int readBlock(String[] lines, int begin) throws IOException {
        String first = lines[begin].trim();
        String label = first.substring(BEGIN.length()).replace(DASHES, "");
        StringBuilder base64 = new StringBuilder();
        boolean encrypted = label.startsWith("ENCRYPTED");
        for (int i = begin + 1; i < lines.length; i++) {
            String line = lines[i].trim();
            if (line.equals(END + label + DASHES)) {
                blocks.add(new Block(label, encrypted ? null : decode(base64.toString(), label, begin)));
                return i;
            }
            if (line.indexOf(':') < 0) {
                base64.append(line);
            } else if (line.startsWith("Proc-Type:") && line.endsWith("ENCRYPTED")) {
                encrypted = true;
            }
        }
        throw problem("the " + label + " block that starts at line " + (begin + 1) + " has no END line", null);
    }

    private byte[] decode(String base64, String label, int begin) throws IOException {
        try {
            return Base64.getDecoder().decode(base64);
        } catch (IllegalArgumentException e) {
            throw problem("the " + label + " block that starts at line " + (begin + 1) + " is not valid base64", e);
        }
    }

    /** All of them, in their order; at least one. */
    List<X509Certificate> certificates() throws IOException {
        List<X509Certificate> found = new ArrayList<>();
        for (Block block : blocks) {
            if (block.label.equals("CERTIFICATE") || block.label.equals("X509 CERTIFICATE")) {
                found.add(certificate(block, found.size() + 1));
            }
        }
        if (found.isEmpty()) {
            throw problem("no certificate found; expected -----BEGIN CERTIFICATE-----", null);
        }
        return found;
    }

    private X509Certificate certificate(Block block, int number) throws IOException {
        try {
            return (X509Certificate) CertificateFactory.getInstance("X.509")
                    .generateCertificate(new ByteArrayInputStream(block.bytes));
        } catch (CertificateException e) {
            throw problem("cannot parse certificate " + number + ": " + e.getMessage(), e);
        }
    }

    /** The first private key. */
    PrivateKey key() throws IOException {
        byte[] parameters = null; // what "openssl ecparam -genkey" writes in front of a key
        for (Block block : blocks) {
            if (block.label.equals("EC PARAMETERS")) {
                parameters = block.bytes;
            } else if (block.label.endsWith("PRIVATE KEY")) {
                if (block.bytes == null) {
                    throw problem("encrypted private keys are not supported; decrypt the key with openssl pkey", null);
                }
                return key(block, parameters);
            }
        }
        throw problem("no private key found; expected -----BEGIN PRIVATE KEY-----", null);
    }

    private PrivateKey key(Block block, byte[] parameters) throws IOException {
        try {
            switch (block.label) {
                case "PRIVATE KEY":
                    return PrivateKeys.ofPkcs8(block.bytes);
                case "RSA PRIVATE KEY":
                    return PrivateKeys.ofPkcs8(PrivateKeys.headedRsa(block.bytes));
                case "EC PRIVATE KEY":
                    return PrivateKeys.ofPkcs8(PrivateKeys.headedEc(block.bytes, parameters));
                default:
                    throw new IllegalArgumentException("the key type " + block.label + " is not supported for TLS");
            }
        } catch (IllegalArgumentException e) {
            throw problem("cannot parse the private key: " + e.getMessage(), e);
        }
    }

    private IOException problem(String text, Exception cause) {
        return new IOException(file + ": " + text, cause);
    }
}
