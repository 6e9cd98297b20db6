package io.cairn.engine.net.tls;

import java.io.ByteArrayOutputStream;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.interfaces.RSAKey;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;

/**
 * Decodes private keys. The JDK reads only PKCS#8 (RFC 5208), which is a PKCS#1 or SEC1 key preceded by an algorithm identifier. Keys in those two
 * formats are therefore wrapped as PKCS#8 before the JDK parses them.
 */
final class PrivateKeys {
    private static final int SEQUENCE = 0x30;
    private static final int OCTET_STRING = 0x04;
    private static final int SEC1_CURVE = 0xA0;
    private static final int LONG_LENGTH = 0x80;
    private static final byte[] VERSION_0 = HexFormat.of().parseHex("020100");
    private static final byte[] RSA_ALGORITHM = HexFormat.of().parseHex("06092a864886f70d0101010500");
    private static final byte[] EC_ALGORITHM = HexFormat.of().parseHex("06072a8648ce3d0201");

    /** A DER element: its tag, and the range of its content. */
    private record Element(int tag, int start, int end) {
    }

    private PrivateKeys() {
    }

    static PrivateKey ofPkcs8(final byte[] der) throws GeneralSecurityException {
        final InvalidKeySpecException failure = new InvalidKeySpecException("unsupported key");
        for (final String algorithm : List.of("EC", "RSA", "EdDSA", "RSASSA-PSS")) {
            try {
                return KeyFactory.getInstance(algorithm).generatePrivate(new PKCS8EncodedKeySpec(der));
            } catch (final GeneralSecurityException | RuntimeException ex) {
                failure.addSuppressed(ex);
            }
        }
        throw failure;
    }

    static PrivateKey ofPkcs1(final byte[] der) throws GeneralSecurityException {
        return ofPkcs8(encode(SEQUENCE, VERSION_0, encode(SEQUENCE, RSA_ALGORITHM), encode(OCTET_STRING, der)));
    }

    /** A SEC1 key names its curve in the field with tag 0 (RFC 5915). */
    static PrivateKey ofSec1(final byte[] der) throws GeneralSecurityException {
        final Element key = decode(der, 0);
        for (int at = key.start; at < key.end;) {
            final Element field = decode(der, at);
            if (field.tag == SEC1_CURVE) {
                final byte[] algorithm = encode(SEQUENCE, EC_ALGORITHM, Arrays.copyOfRange(der, field.start, field.end));
                return ofPkcs8(encode(SEQUENCE, VERSION_0, algorithm, encode(OCTET_STRING, der)));
            }
            at = field.end;
        }
        throw new InvalidKeySpecException("the key names no curve");
    }

    /**
     * Returns true if the private key belongs to the public key.
     *
     * @throws GeneralSecurityException if the JDK cannot sign with the private key.
     */
    static boolean isPair(final PrivateKey key, final PublicKey publicKey) throws GeneralSecurityException {
        if (!key.getAlgorithm().equals(publicKey.getAlgorithm())) {
            return false;
        }
        if (key instanceof RSAKey rsa) {
            return rsa.getModulus().equals(((RSAKey)publicKey).getModulus());
        }
        final Signature signature = Signature.getInstance("EC".equals(key.getAlgorithm()) ? "SHA256withECDSA" : key.getAlgorithm());
        signature.initSign(key);
        signature.update(VERSION_0);
        final byte[] signed = signature.sign();
        try {
            signature.initVerify(publicKey);
            signature.update(VERSION_0);
            return signature.verify(signed);
        } catch (final GeneralSecurityException ex) {
            // The keys are on different curves.
            return false;
        }
    }

    private static Element decode(final byte[] der, final int offset) throws InvalidKeySpecException {
        int at = offset + 2;
        int length = at <= der.length ? der[offset + 1] & 0xFF : 0;
        if (length > LONG_LENGTH && length <= LONG_LENGTH + 2) {
            final int end = at + length - LONG_LENGTH;
            for (length = 0; at < end; at++) {
                length = length << Byte.SIZE | (at < der.length ? der[at] & 0xFF : 0);
            }
        }
        if (at + length > der.length) {
            throw new InvalidKeySpecException("the key is truncated");
        }
        return new Element(der[offset] & 0xFF, at, at + length);
    }

    private static byte[] encode(final int tag, final byte[]... parts) {
        final int length = Arrays.stream(parts).mapToInt(part -> part.length).sum();
        final ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.write(tag);
        final int lengthBytes = length < LONG_LENGTH ? 1 : Integer.BYTES - Integer.numberOfLeadingZeros(length) / Byte.SIZE;
        if (length >= LONG_LENGTH) {
            out.write(LONG_LENGTH + lengthBytes);
        }
        for (int i = lengthBytes - 1; i >= 0; i--) {
            out.write(length >>> Byte.SIZE * i);
        }
        Arrays.stream(parts).forEach(out::writeBytes);
        return out.toByteArray();
    }
}
