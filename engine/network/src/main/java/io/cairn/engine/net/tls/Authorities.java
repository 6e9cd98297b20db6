package io.cairn.engine.net.tls;

import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertPathBuilder;
import java.security.cert.CertStore;
import java.security.cert.CertificateException;
import java.security.cert.CollectionCertStoreParameters;
import java.security.cert.PKIXBuilderParameters;
import java.security.cert.PKIXCertPathBuilderResult;
import java.security.cert.TrustAnchor;
import java.security.cert.X509CertSelector;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * The trusted CAs of a bundle. The JDK's trust manager validates chains and host names, but trusts a CA beyond its expiry. So this class also
 * requires a PKIX path to a CA that has not expired. Names decide nothing, because several CAs may share one. A refusal names the certificate and the
 * cause. Immutable.
 */
final class Authorities extends X509ExtendedTrustManager {
    private static final long NO_PATH = Long.MIN_VALUE;

    private final List<X509Certificate> certificates;
    private final X509ExtendedTrustManager validator;

    private interface Validation {
        void run() throws CertificateException;
    }

    Authorities(final List<X509Certificate> certificates) throws GeneralSecurityException, IOException {
        this.certificates = certificates;
        final KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
        store.load(null, null);
        for (int i = 0; i < certificates.size(); i++) {
            store.setCertificateEntry("ca-" + i, certificates.get(i));
        }
        final TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
        factory.init(store);
        validator = (X509ExtendedTrustManager)factory.getTrustManagers()[0];
    }

    /**
     * Returns the Unix time in ms after which the chain's first certificate no longer has a valid path to a trusted CA. Certificates that the path
     * does not need, such as an expired cross-signature at the end of the chain, are ignored.
     *
     * @throws CertificateRefusal if it has no such path now.
     */
    long validUntilMs(final X509Certificate[] chain, final long nowMs) throws CertificateRefusal {
        checkDates(chain[0], expiryMs(chain[0]), nowMs);
        long untilMs = pathExpiryMs(chain, nowMs);
        if (untilMs == NO_PATH) {
            checkDates(chain[0], expiredIssuerMs(chain, nowMs), nowMs);
            throw CertificateRefusal.untrusted(chain[0]);
        }
        // A CA that was renewed with its old key gives a second path, which lasts longer. Each round leaves at least one certificate behind.
        for (long laterMs = untilMs; laterMs != NO_PATH; laterMs = untilMs < expiryMs(chain[0]) ? pathExpiryMs(chain, untilMs + 1) : NO_PATH) {
            untilMs = laterMs;
        }
        return untilMs;
    }

    /** Builds a path that is valid at the given time, and returns the earliest expiry on it, or {@link #NO_PATH} if there is none. */
    private long pathExpiryMs(final X509Certificate[] chain, final long atMs) {
        final Set<TrustAnchor> anchors = certificates.stream().filter(authority -> expiryMs(authority) >= atMs)
            .map(authority -> new TrustAnchor(authority, null)).collect(Collectors.toSet());
        final X509CertSelector target = new X509CertSelector();
        target.setCertificate(chain[0]);
        try {
            final PKIXBuilderParameters parameters = new PKIXBuilderParameters(anchors, target);
            parameters.setRevocationEnabled(false);
            parameters.setDate(new Date(atMs));
            parameters.addCertStore(CertStore.getInstance("Collection", new CollectionCertStoreParameters(List.of(chain))));
            final PKIXCertPathBuilderResult path = (PKIXCertPathBuilderResult)CertPathBuilder.getInstance("PKIX").build(parameters);
            return path.getCertPath().getCertificates().stream().mapToLong(certificate -> expiryMs((X509Certificate)certificate))
                .reduce(expiryMs(path.getTrustAnchor().getTrustedCert()), Math::min);
        } catch (final GeneralSecurityException ex) {
            // This includes an empty set of anchors.
            return NO_PATH;
        }
    }

    /** Returns when a CA expired that has signed a certificate of the chain, or {@link Long#MAX_VALUE} if none has. It explains a missing path. */
    long expiredIssuerMs(final X509Certificate[] chain, final long nowMs) {
        return Stream.concat(Stream.of(chain), certificates.stream())
            .filter(issuer -> expiryMs(issuer) < nowMs && Stream.of(chain).anyMatch(certificate -> isSignedBy(certificate, issuer)))
            .mapToLong(Authorities::expiryMs).min().orElse(Long.MAX_VALUE);
    }

    private static boolean isSignedBy(final X509Certificate certificate, final X509Certificate issuer) {
        if (!certificate.getIssuerX500Principal().equals(issuer.getSubjectX500Principal())) {
            return false;
        }
        try {
            certificate.verify(issuer.getPublicKey());
            return true;
        } catch (final GeneralSecurityException ex) {
            return false;
        }
    }

    static long expiryMs(final X509Certificate certificate) {
        return certificate.getNotAfter().getTime();
    }

    /** @param expiryMs when the certificate or one of its CAs expires. */
    static void checkDates(final X509Certificate certificate, final long expiryMs, final long nowMs) throws CertificateRefusal {
        if (nowMs > expiryMs) {
            throw new CertificateRefusal(TlsCause.EXPIRED, certificate, "at " + Instant.ofEpochMilli(expiryMs));
        }
        if (nowMs < certificate.getNotBefore().getTime()) {
            throw new CertificateRefusal(TlsCause.NOT_YET_VALID, certificate, "before " + certificate.getNotBefore().toInstant());
        }
    }

    private void validate(final X509Certificate[] chain, final String host, final Validation validation) throws CertificateRefusal {
        // Check the path first, because the JDK reports some expired chains as having no path to a CA.
        validUntilMs(chain, System.currentTimeMillis());
        try {
            validation.run();
        } catch (final CertificateException ex) {
            throw CertificateRefusal.of(ex, chain[0], host);
        }
    }

    @Override
    public void checkClientTrusted(final X509Certificate[] chain, final String type, final SSLEngine engine) throws CertificateException {
        validate(chain, engine.getPeerHost(), () -> validator.checkClientTrusted(chain, type, engine));
    }

    @Override
    public void checkServerTrusted(final X509Certificate[] chain, final String type, final SSLEngine engine) throws CertificateException {
        validate(chain, engine.getPeerHost(), () -> validator.checkServerTrusted(chain, type, engine));
    }

    @Override
    public void checkClientTrusted(final X509Certificate[] chain, final String type, final Socket socket) throws CertificateException {
        validator.checkClientTrusted(chain, type, socket);
    }

    @Override
    public void checkServerTrusted(final X509Certificate[] chain, final String type, final Socket socket) throws CertificateException {
        validator.checkServerTrusted(chain, type, socket);
    }

    @Override
    public void checkClientTrusted(final X509Certificate[] chain, final String type) throws CertificateException {
        validate(chain, null, () -> validator.checkClientTrusted(chain, "UNKNOWN"));
    }

    @Override
    public void checkServerTrusted(final X509Certificate[] chain, final String type) throws CertificateException {
        validate(chain, null, () -> validator.checkServerTrusted(chain, "UNKNOWN"));
    }

    /** Names no issuers, so that the peer always sends its certificate and a refusal can identify it. */
    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return new X509Certificate[0];
    }
}
