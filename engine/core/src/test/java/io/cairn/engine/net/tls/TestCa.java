package io.cairn.engine.net.tls;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.Security;
import java.security.Signature;
import java.security.cert.Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Collectors;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import javax.security.auth.x500.X500Principal;

import static java.nio.charset.StandardCharsets.US_ASCII;

/** A certificate authority with a fresh P-256 key. It issues X.509 certificates with any subject and dates, which openssl does not make easy. */
public final class TestCa {
    static {
        // The JDK reads this when TLS is first used. By default it replaces a key after 128 GiB.
        Security.setProperty("jdk.tls.keyLimits", "AES/GCM/NoPadding KeyUpdate 2^20");
    }

    private static final int SEQUENCE = 0x30;
    private static final byte[] ECDSA_SHA256 = hex("300a06082a8648ce3d040302");
    private static final byte[] IS_CA = hex("300f0603551d130101ff040530030101ff");
    private static final DateTimeFormatter UTC_TIME = DateTimeFormatter.ofPattern("yyMMddHHmmss'Z'").withZone(ZoneOffset.UTC);

    /** Extension: the certificate may be used by TLS servers only. */
    public static final byte[] SERVER_ONLY = hex("30130603551d25040c300a06082b06010505070301");

    /** A certificate, followed by its intermediate CAs, and its key, as PEM. */
    public record Identity(String certificate, String key) {
        /** Replaces the three files of that name in the directory, one after the other. */
        public TlsSettings save(final Path dir, final String name, final TestCa... trusted) {
            final String bundle = Arrays.stream(trusted).map(TestCa::pem).collect(Collectors.joining());
            return TlsSettings.ofFiles(
                write(dir.resolve(name + "-ca.pem"), bundle), write(dir.resolve(name + ".pem"), certificate), write(dir.resolve(name + ".key"), key));
        }

        /** Returns a context with the JDK's default settings, under which a server issues session tickets. */
        public SSLContext context(final String keyManagerAlgorithm, final TestCa trusted) {
            try {
                final KeyStore store = KeyStore.getInstance("JKS");
                store.load(null, null);
                store.setKeyEntry("own", new PemFile("key", null, key).privateKey(), new char[0],
                    new PemFile("certificate", null, certificate).certificates().toArray(new Certificate[0]));
                store.setCertificateEntry("ca", new PemFile("CA", null, trusted.pem()).certificates().get(0));
                final KeyManagerFactory keys = KeyManagerFactory.getInstance(keyManagerAlgorithm);
                keys.init(store, new char[0]);
                final TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
                trust.init(store);
                final SSLContext context = SSLContext.getInstance("TLS");
                context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
                return context;
            } catch (final GeneralSecurityException | IOException ex) {
                throw new IllegalStateException(ex);
            }
        }
    }

    private final KeyPair keys;
    private final X500Principal name;
    private final String certificate;
    private final String intermediates;

    /** A root. */
    public TestCa(final String commonName) {
        this(commonName, null, Duration.ofDays(30));
    }

    /** @param parent null for a root. */
    public TestCa(final String commonName, final TestCa parent, final Duration remaining) {
        this(new X500Principal("CN=" + commonName), newKeys("EC"), parent, remaining);
    }

    private TestCa(final X500Principal name, final KeyPair keys, final TestCa parent, final Duration remaining) {
        this.name = name;
        this.keys = keys;
        certificate = (parent == null ? this : parent).sign(name, keys, Duration.ofDays(-2), remaining, IS_CA);
        intermediates = parent == null ? "" : certificate + parent.intermediates;
    }

    /** @return a CA with this one's name and key, and a new certificate from the parent, or from itself if that is null. */
    public TestCa reissued(final TestCa parent, final Duration remaining) {
        return new TestCa(name, keys, parent, remaining);
    }

    /** @return this CA's certificate. */
    public String pem() {
        return certificate;
    }

    /** @return a member's certificate for the loopback addresses that tests use. */
    public Identity member() {
        return issue("CN=member,OU=member", names("127.0.0.1", "127.0.0.2"));
    }

    /** @return a certificate that is valid for ten days. */
    public Identity issue(final String subject, final byte[]... extensions) {
        return issue(subject, newKeys("EC"), Duration.ofDays(-1), Duration.ofDays(10), extensions);
    }

    /** The dates are relative to now. */
    public Identity issue(final String subject, final KeyPair pair, final Duration from, final Duration until, final byte[]... extensions) {
        return new Identity(
            sign(new X500Principal(subject), pair, from, until, extensions) + intermediates, pem("PRIVATE KEY", pair.getPrivate().getEncoded()));
    }

    private String sign(final X500Principal subject, final KeyPair pair, final Duration from, final Duration until, final byte[]... extensions) {
        final byte[] body = der(
            SEQUENCE,
            hex("a003020102"),
            der(0x02, BigInteger.valueOf(ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE)).toByteArray()),
            ECDSA_SHA256,
            name.getEncoded(),
            der(SEQUENCE, time(from), time(until)),
            subject.getEncoded(),
            pair.getPublic().getEncoded(),
            extensions.length == 0 ? new byte[0] : der(0xA3, der(SEQUENCE, extensions)));
        try {
            final Signature signature = Signature.getInstance("SHA256withECDSA");
            signature.initSign(keys.getPrivate());
            signature.update(body);
            return pem("CERTIFICATE", der(SEQUENCE, body, ECDSA_SHA256, der(0x03, new byte[1], signature.sign())));
        } catch (final GeneralSecurityException ex) {
            throw new IllegalStateException(ex);
        }
    }

    /** @return a subjectAltName extension with these host names and IPv4 addresses. */
    public static byte[] names(final String... hosts) {
        final byte[][] names = new byte[hosts.length][];
        try {
            for (int i = 0; i < hosts.length; i++) {
                names[i] = hosts[i].matches("[\\d.]+") ? der(0x87, InetAddress.getByName(hosts[i]).getAddress()) :
                    der(0x82, hosts[i].getBytes(US_ASCII));
            }
        } catch (final IOException ex) {
            throw new UncheckedIOException(ex);
        }
        return der(SEQUENCE, hex("0603551d11"), der(0x04, der(SEQUENCE, names)));
    }

    /** @param algorithm EC, RSA or Ed25519. */
    public static KeyPair newKeys(final String algorithm) {
        try {
            final KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm);
            if (!"Ed25519".equals(algorithm)) {
                generator.initialize("EC".equals(algorithm) ? 256 : 2048);
            }
            return generator.generateKeyPair();
        } catch (final GeneralSecurityException ex) {
            throw new IllegalStateException(ex);
        }
    }

    /** Replaces a file atomically. */
    public static Path write(final Path file, final String text) {
        try {
            return Files.move(Files.writeString(file.resolveSibling(file.getFileName() + ".new"), text), file, StandardCopyOption.ATOMIC_MOVE);
        } catch (final IOException ex) {
            throw new UncheckedIOException(ex);
        }
    }

    private static byte[] time(final Duration fromNow) {
        return der(0x17, UTC_TIME.format(Instant.now().plus(fromNow)).getBytes(US_ASCII));
    }

    private static String pem(final String label, final byte[] der) {
        return "-----BEGIN " + label + "-----\n" + Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(der) + "\n-----END " + label +
            "-----\n";
    }

    private static byte[] hex(final String digits) {
        return HexFormat.of().parseHex(digits);
    }

    private static byte[] der(final int tag, final byte[]... parts) {
        final int length = Arrays.stream(parts).mapToInt(part -> part.length).sum();
        final ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.write(tag);
        if (length > 0x7F) {
            out.write(length > 0xFF ? 0x82 : 0x81);
        }
        if (length > 0xFF) {
            out.write(length >> 8);
        }
        out.write(length);
        Arrays.stream(parts).forEach(out::writeBytes);
        return out.toByteArray();
    }
}
