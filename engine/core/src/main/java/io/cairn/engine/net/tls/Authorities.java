package io.cairn.engine.net.tls;

import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * The trusted CAs of a bundle. The JDK's trust manager validates chains and host names. This class also checks the expiry of the CA itself, and names
 * the certificate and the cause when it refuses one. Immutable.
 */
final class Authorities extends X509ExtendedTrustManager {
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
     * Returns the Unix time in ms after which the chain's first certificate no longer has a valid path to a root. Certificates that the path does not
     * need, such as an expired cross-signature at the end of the chain, are ignored.
     *
     * @param trusted the trusted CAs, or an empty list if they are not known.
     */
    static long expiryMs(final X509Certificate[] chain, final List<X509Certificate> trusted) {
        long expiryMs = Long.MAX_VALUE;
        for (final X509Certificate certificate : chain) {
            expiryMs = Math.min(expiryMs, certificate.getNotAfter().getTime());
            final long issuerExpiryMs = trusted.stream()
                .filter(authority -> authority.getSubjectX500Principal().equals(certificate.getIssuerX500Principal()))
                .mapToLong(authority -> authority.getNotAfter().getTime()).max().orElse(0);
            if (issuerExpiryMs != 0) {
                return Math.min(expiryMs, issuerExpiryMs);
            }
        }
        return expiryMs;
    }

    static void checkDates(final X509Certificate[] chain, final List<X509Certificate> trusted, final long nowMs) throws CertificateRefusal {
        final long expiryMs = expiryMs(chain, trusted);
        if (nowMs > expiryMs) {
            throw new CertificateRefusal(TlsCause.EXPIRED, chain[0], "at " + Instant.ofEpochMilli(expiryMs));
        }
        if (nowMs < chain[0].getNotBefore().getTime()) {
            throw new CertificateRefusal(TlsCause.NOT_YET_VALID, chain[0], "before " + chain[0].getNotBefore().toInstant());
        }
    }

    List<X509Certificate> certificates() {
        return certificates;
    }

    /** Validates a chain outside a handshake, without a host name. */
    void check(final X509Certificate[] chain, final boolean isTlsClient) throws CertificateRefusal {
        if (isTlsClient) {
            validate(chain, null, () -> validator.checkClientTrusted(chain, "UNKNOWN"));
        } else {
            validate(chain, null, () -> validator.checkServerTrusted(chain, "UNKNOWN"));
        }
    }

    private void validate(final X509Certificate[] chain, final String host, final Validation validation) throws CertificateRefusal {
        // Check the dates first, because the JDK reports some expired chains as having no path to a CA.
        checkDates(chain, certificates, System.currentTimeMillis());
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
        check(chain, true);
    }

    @Override
    public void checkServerTrusted(final X509Certificate[] chain, final String type) throws CertificateException {
        check(chain, false);
    }

    /** Names no issuers, so that the peer always sends its certificate and a refusal can identify it. */
    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return new X509Certificate[0];
    }
}
