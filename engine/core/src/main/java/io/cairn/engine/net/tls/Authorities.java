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
 * The trusted CAs of a bundle. The JDK's trust manager validates chains and host names. This class adds what that one leaves out: it names the
 * certificate and the cause of a refusal, and it checks the dates of the CA itself. Immutable.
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
     * @param trusted the CAs; empty if they are not known.
     * @return the Unix time in ms after which the first certificate of the chain has no valid path to a root any more. A certificate that no path
     *     needs, such as an expired cross-signature at the end of the chain, does not count.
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
        // First, because the JDK reports some expired chains as having no path to a CA.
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

    /** None, so that the peer sends its certificate in any case and a refusal can name it. */
    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return new X509Certificate[0];
    }
}
