package io.cairn.engine.net.tls;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyStore;
import java.security.Security;
import java.security.cert.Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.stream.Collectors;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** A {@link CertificateAuthority} with a fresh P-256 key, for tests: it issues chains with any subject and dates, and saves them as settings. */
public final class TestCa {
    static {
        // The JDK reads this when TLS is first used. By default it replaces a key after 128 GiB.
        Security.setProperty("jdk.tls.keyLimits", "AES/GCM/NoPadding KeyUpdate 2^20");
    }

    /** Extension: the certificate may be used by TLS servers only. */
    public static final byte[] SERVER_ONLY = HexFormat.of().parseHex("30130603551d25040c300a06082b06010505070301");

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
    private final String name;
    private final CertificateAuthority authority;
    private final String intermediates;

    /** A root. */
    public TestCa(final String commonName) {
        this(commonName, null, Duration.ofDays(30));
    }

    /** @param parent null for a root. */
    public TestCa(final String commonName, final TestCa parent, final Duration remaining) {
        this("CN=" + commonName, newKeys("EC"), parent, remaining);
    }

    private TestCa(final String name, final KeyPair keys, final TestCa parent, final Duration remaining) {
        this.name = name;
        this.keys = keys;
        authority = new CertificateAuthority(name, keys, parent == null ? null : parent.authority, Instant.now().plus(remaining));
        intermediates = parent == null ? "" : authority.certificate() + parent.intermediates;
    }

    /** @return a CA with this one's name and key, and a new certificate from the parent, or from itself if that is null. */
    public TestCa reissued(final TestCa parent, final Duration remaining) {
        return new TestCa(name, keys, parent, remaining);
    }

    /** @return this CA's certificate. */
    public String pem() {
        return authority.certificate();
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
        final CertificateAuthority.Issued issued = authority.issue(subject, pair, Instant.now().plus(from), Instant.now().plus(until), extensions);
        return new Identity(issued.certificate() + intermediates, issued.key());
    }

    /** @return a subjectAltName extension with these host names and IPv4 addresses. */
    public static byte[] names(final String... hosts) {
        return CertificateAuthority.names(hosts);
    }

    /** @param algorithm EC, RSA or Ed25519. */
    public static KeyPair newKeys(final String algorithm) {
        return CertificateAuthority.newKeys(algorithm);
    }

    /** Replaces a file atomically. */
    public static Path write(final Path file, final String text) {
        try {
            return Files.move(Files.writeString(file.resolveSibling(file.getFileName() + ".new"), text), file, StandardCopyOption.ATOMIC_MOVE);
        } catch (final IOException ex) {
            throw new UncheckedIOException(ex);
        }
    }
}
