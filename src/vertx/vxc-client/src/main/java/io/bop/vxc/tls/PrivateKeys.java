package io.bop.vxc.tls;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.spec.PKCS8EncodedKeySpec;

/**
 * Private keys. The JDK reads PKCS #8 alone; older forms are what stands inside of that, so they get its head.
 *
 * <pre>
 *     SEQUENCE { INTEGER 0, SEQUENCE { algorithm, its parameters }, OCTET STRING { the older form } }
 * </pre>
 */
final class PrivateKeys {
    private static final int OCTETS = 0x04;
    private static final int SEQUENCE = 0x30;
    private static final int EC_PARAMETERS = 0xa0;
    private static final byte[] VERSION = {0x02, 1, 0};
    /** 1.2.840.113549.1.1.1, and no parameters. */
    private static final byte[] RSA = {0x06, 9, 0x2a, (byte) 0x86, 0x48, (byte) 0x86, (byte) 0xf7, 0x0d, 1, 1, 1, 5, 0};
    /** 1.2.840.10045.2.1; the curve follows. */
    private static final byte[] EC = {0x06, 7, 0x2a, (byte) 0x86, 0x48, (byte) 0xce, 0x3d, 2, 1};
    /** Those that TLS signs with, as the JDK names them, and how to sign with each. */
    private static final String[][] ALGORITHMS = {
        {"EC", "SHA256withECDSA"}, {"RSA", "SHA256withRSA"}, {"EdDSA", "EdDSA"}
    };
    private static final byte[] ANYTHING = {1, 2, 3};

    private PrivateKeys() {
    }

    /** @throws IllegalArgumentException for what is no key, or one that this JVM does not know */
    static PrivateKey ofPkcs8(byte[] key) {
        for (String[] algorithm : ALGORITHMS) {
            try {
                return KeyFactory.getInstance(algorithm[0]).generatePrivate(new PKCS8EncodedKeySpec(key));
            } catch (GeneralSecurityException e) {
                // of another algorithm, perhaps
            }
        }
        throw new IllegalArgumentException("the key is corrupt, or is neither an RSA key nor on a curve that this Java"
                + " version supports");
    }

    /** PKCS #8 of PKCS #1. */
    static byte[] headedRsa(byte[] key) {
        return headed(RSA, key);
    }

    /**
     * PKCS #8 of SEC 1.
     *
     * @param parameters the curve where the key does not name it; {@code null}: it does
     */
    static byte[] headedEc(byte[] key, byte[] parameters) {
        byte[] curve = parameters;
        try {
            ByteBuffer parts = value(ByteBuffer.wrap(key), SEQUENCE);
            while (parts.hasRemaining()) {
                int tag = parts.get(parts.position()) & 0xff;
                ByteBuffer part = value(parts, tag);
                if (tag == EC_PARAMETERS) {
                    curve = new byte[part.remaining()];
                    part.get(curve);
                }
            }
        } catch (BufferUnderflowException e) {
            throw new IllegalArgumentException("the key is corrupt", e);
        }
        if (curve == null) {
            throw new IllegalArgumentException("the key does not specify a named curve");
        }
        return headed(join(EC, curve), key);
    }

    private static byte[] headed(byte[] algorithm, byte[] key) {
        return element(SEQUENCE, join(VERSION, element(SEQUENCE, algorithm), element(OCTETS, key)));
    }

    /** Takes an element of DER, which must have that tag. */
    private static ByteBuffer value(ByteBuffer in, int tag) {
        if ((in.get() & 0xff) != tag) {
            throw new IllegalArgumentException("the key is corrupt");
        }
        int size = in.get() & 0xff;
        if (size >= 0x80) {
            int count = size & 0x7f;
            size = 0;
            for (int i = 0; i < count; i++) {
                size = size << 8 | in.get() & 0xff;
            }
        }
        if (size < 0 || size > in.remaining()) {
            throw new BufferUnderflowException();
        }
        ByteBuffer value = in.slice();
        value.limit(size);
        in.position(in.position() + size);
        return value;
    }

    /** An element of DER; of less than 64 KiB, as all keys are. */
    private static byte[] element(int tag, byte[] value) {
        int size = value.length;
        if (size >= 1 << 16) {
            throw new IllegalArgumentException("the key is too long");
        }
        byte[] head = size < 0x80 ? new byte[] {(byte) tag, (byte) size}
                : size < 0x100 ? new byte[] {(byte) tag, (byte) 0x81, (byte) size}
                : new byte[] {(byte) tag, (byte) 0x82, (byte) (size >> 8), (byte) size};
        return join(head, value);
    }

    private static byte[] join(byte[]... parts) {
        int size = 0;
        for (byte[] part : parts) {
            size += part.length;
        }
        ByteBuffer all = ByteBuffer.allocate(size);
        for (byte[] part : parts) {
            all.put(part);
        }
        return all.array();
    }

    /** Does the one open what the other closes? */
    static boolean fit(PrivateKey key, PublicKey certified) {
        try {
            for (String[] algorithm : ALGORITHMS) {
                if (algorithm[0].equals(key.getAlgorithm())) {
                    Signature signature = Signature.getInstance(algorithm[1]);
                    signature.initSign(key);
                    signature.update(ANYTHING);
                    byte[] signed = signature.sign();
                    signature.initVerify(certified);
                    signature.update(ANYTHING);
                    return signature.verify(signed);
                }
            }
            return false;
        } catch (GeneralSecurityException e) {
            return false; // of different algorithms, or curves
        }
    }
}
