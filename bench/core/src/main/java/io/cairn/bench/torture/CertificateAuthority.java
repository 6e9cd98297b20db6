package io.cairn.bench.torture;

import java.io.ByteArrayOutputStream;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Signature;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Base64;
import java.util.HexFormat;
import java.util.concurrent.ThreadLocalRandom;
import javax.security.auth.x500.X500Principal;

/**
 * A CA that issues certificates for the loopback address. It encodes them itself (RFC 5280), because the JDK has no API for that, and the usual tools
 * count validity in days. Every instance has the same name and a new key, like the CAs that the manual's command makes. Immutable.
 */
final class CertificateAuthority {
    /** Longer than any run. */
    static final Duration LONG_VALIDITY = Duration.ofDays(365);

    private static final X500Principal NAME = new X500Principal("CN=cairn-ca");
    private static final int INTEGER = 0x02;
    private static final int BIT_STRING = 0x03;
    private static final int GENERALIZED_TIME = 0x18;
    private static final int SEQUENCE = 0x30;
    private static final int EXTENSIONS = 0xA3;
    private static final int LONG_LENGTH = 0x80;
    private static final int PEM_LINE_LENGTH = 64;
    private static final byte[] VERSION_3 = HexFormat.of().parseHex("a003020102");
    private static final byte[] ECDSA_SHA256 = HexFormat.of().parseHex("300a06082a8648ce3d040302");
    private static final byte[] IS_CA = HexFormat.of().parseHex("300f0603551d130101ff040530030101ff");
    private static final byte[] FOR_LOOPBACK = HexFormat.of().parseHex("300f0603551d110408300687047f000001");
    private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern("yyyyMMddHHmmss'Z'").withZone(ZoneOffset.UTC);

    private final KeyPair keys = newKeys();
    private final String certificate = sign(NAME, keys, Instant.now().plus(LONG_VALIDITY), IS_CA);

    /** Returns this CA's certificate as PEM. */
    String certificate() {
        return certificate;
    }

    /** Returns a new certificate followed by its key, as PEM. */
    String issue(final String subject, final Instant expiry) {
        final KeyPair pair = newKeys();
        return sign(new X500Principal(subject), pair, expiry, FOR_LOOPBACK) + pem("PRIVATE KEY", pair.getPrivate().getEncoded());
    }

    private String sign(final X500Principal subject, final KeyPair pair, final Instant expiry, final byte[] extension) {
        final byte[] serial = der(INTEGER, BigInteger.valueOf(ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE)).toByteArray());
        final byte[] validity = der(SEQUENCE, time(Instant.now().minus(Duration.ofHours(1))), time(expiry));
        final byte[] body = der(
            SEQUENCE, VERSION_3, serial, ECDSA_SHA256, NAME.getEncoded(), validity, subject.getEncoded(), pair.getPublic().getEncoded(),
            der(EXTENSIONS, der(SEQUENCE, extension)));
        try {
            final Signature signature = Signature.getInstance("SHA256withECDSA");
            signature.initSign(keys.getPrivate());
            signature.update(body);
            return pem("CERTIFICATE", der(SEQUENCE, body, ECDSA_SHA256, der(BIT_STRING, new byte[1], signature.sign())));
        } catch (final GeneralSecurityException ex) {
            throw new IllegalStateException("this JDK cannot sign with ECDSA", ex);
        }
    }

    private static KeyPair newKeys() {
        try {
            final KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
            generator.initialize(new ECGenParameterSpec("secp256r1"));
            return generator.generateKeyPair();
        } catch (final GeneralSecurityException ex) {
            throw new IllegalStateException("this JDK cannot make P-256 keys", ex);
        }
    }

    private static byte[] time(final Instant instant) {
        return der(GENERALIZED_TIME, TIME.format(instant).getBytes(StandardCharsets.US_ASCII));
    }

    private static String pem(final String label, final byte[] der) {
        final String text = Base64.getMimeEncoder(PEM_LINE_LENGTH, new byte[] {'\n'}).encodeToString(der);
        return "-----BEGIN " + label + "-----\n" + text + "\n-----END " + label + "-----\n";
    }

    private static byte[] der(final int tag, final byte[]... parts) {
        final ByteArrayOutputStream content = new ByteArrayOutputStream();
        for (final byte[] part : parts) {
            content.writeBytes(part);
        }
        final ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.write(tag);
        final int lengthBytes = content.size() >> Byte.SIZE == 0 ? 1 : 2;
        if (content.size() >= LONG_LENGTH) {
            out.write(LONG_LENGTH + lengthBytes);
        }
        for (int i = lengthBytes - 1; i >= 0; i--) {
            out.write(content.size() >> Byte.SIZE * i);
        }
        out.writeBytes(content.toByteArray());
        return out.toByteArray();
    }
}
