package io.cairn.engine.net.tls;

import java.io.ByteArrayOutputStream;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Signature;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.concurrent.ThreadLocalRandom;
import javax.security.auth.x500.X500Principal;

/**
 * A throwaway CA for tests and benchmarks; a node never uses it. It encodes its certificates itself (RFC 5280), because the JDK has no API for that,
 * and the usual tools count validity in days. Immutable.
 *
 * @hidden
 */
public final class CertificateAuthority {
    /** Longer than any run. */
    public static final Duration LONG_VALIDITY = Duration.ofDays(365);

    private static final int INTEGER = 0x02;
    private static final int BIT_STRING = 0x03;
    private static final int OCTET_STRING = 0x04;
    private static final int UTC_TIME = 0x17;
    private static final int GENERALIZED_TIME = 0x18;
    private static final int SEQUENCE = 0x30;
    private static final int DNS_NAME = 0x82;
    private static final int IP_ADDRESS = 0x87;
    private static final int EXTENSIONS = 0xA3;
    private static final int LONG_LENGTH = 0x80;
    private static final int UTC_TIME_YEAR_MAX = 2049;
    private static final int PEM_LINE_LENGTH = 64;
    private static final byte[] VERSION_3 = HexFormat.of().parseHex("a003020102");
    private static final byte[] ECDSA_SHA256 = HexFormat.of().parseHex("300a06082a8648ce3d040302");
    private static final byte[] IS_CA = HexFormat.of().parseHex("300f0603551d130101ff040530030101ff");
    private static final byte[] SUBJECT_ALT_NAME = HexFormat.of().parseHex("0603551d11");

    private final X500Principal name;
    private final KeyPair keys;
    private final String certificate;

    /** A certificate and its private key, as PEM. */
    public record Issued(String certificate, String key) {
    }

    /** Creates a root. Each has the same name and a new key, like the CAs that the manual's command makes. */
    public CertificateAuthority() {
        this("CN=cairn-ca", newKeys("EC"), null, Instant.now().plus(LONG_VALIDITY));
    }

    /** @param parent null for a root. */
    CertificateAuthority(final String name, final KeyPair keys, final CertificateAuthority parent, final Instant expiry) {
        this.name = new X500Principal(name);
        this.keys = keys;
        certificate = (parent == null ? this : parent).issue(name, keys, Instant.now().minus(Duration.ofDays(2)), expiry, IS_CA).certificate();
    }

    /** Returns this CA's certificate as PEM. */
    public String certificate() {
        return certificate;
    }

    /** Issues a certificate for the loopback, with a new key. */
    public Issued issue(final String subject, final Instant expiry) {
        return issue(subject, newKeys("EC"), Instant.now().minus(Duration.ofHours(1)), expiry, names("127.0.0.1", "localhost"));
    }

    /** @param extensions each in DER. */
    Issued issue(final String subject, final KeyPair pair, final Instant start, final Instant expiry, final byte[]... extensions) {
        final byte[] serial = der(INTEGER, BigInteger.valueOf(ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE)).toByteArray());
        final byte[] body = der(
            SEQUENCE, VERSION_3, serial, ECDSA_SHA256, name.getEncoded(), der(SEQUENCE, time(start), time(expiry)),
            new X500Principal(subject).getEncoded(), pair.getPublic().getEncoded(),
            extensions.length == 0 ? new byte[0] : der(EXTENSIONS, der(SEQUENCE, extensions)));
        try {
            final Signature signature = Signature.getInstance("SHA256withECDSA");
            signature.initSign(keys.getPrivate());
            signature.update(body);
            return new Issued(pem("CERTIFICATE", der(SEQUENCE, body, ECDSA_SHA256, der(BIT_STRING, new byte[1], signature.sign()))),
                pem("PRIVATE KEY", pair.getPrivate().getEncoded()));
        } catch (final GeneralSecurityException ex) {
            throw new IllegalStateException("this JDK cannot sign with ECDSA", ex);
        }
    }

    /** Returns a subjectAltName extension with these host names and IPv4 addresses. */
    static byte[] names(final String... hosts) {
        return der(SEQUENCE, SUBJECT_ALT_NAME,
            der(OCTET_STRING, der(SEQUENCE, Arrays.stream(hosts).map(CertificateAuthority::generalName).toArray(byte[][]::new))));
    }

    private static byte[] generalName(final String host) {
        try {
            return host.matches("[\\d.]+") ? der(IP_ADDRESS, InetAddress.getByName(host).getAddress()) :
                der(DNS_NAME, host.getBytes(StandardCharsets.US_ASCII));
        } catch (final UnknownHostException ex) {
            throw new IllegalArgumentException(host + " is not an IPv4 address", ex);
        }
    }

    /** @param algorithm EC for P-256, RSA or Ed25519. */
    static KeyPair newKeys(final String algorithm) {
        try {
            final KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm);
            if (!"Ed25519".equals(algorithm)) {
                generator.initialize("EC".equals(algorithm) ? 256 : 2048);
            }
            return generator.generateKeyPair();
        } catch (final GeneralSecurityException ex) {
            throw new IllegalStateException("this JDK cannot make " + algorithm + " keys", ex);
        }
    }

    private static byte[] time(final Instant instant) {
        final ZonedDateTime time = instant.atZone(ZoneOffset.UTC);
        final boolean isShort = time.getYear() <= UTC_TIME_YEAR_MAX;
        final String text = DateTimeFormatter.ofPattern(isShort ? "yyMMddHHmmss'Z'" : "yyyyMMddHHmmss'Z'").format(time);
        return der(isShort ? UTC_TIME : GENERALIZED_TIME, text.getBytes(StandardCharsets.US_ASCII));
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
