package io.cairn.engine.net.tls;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManager;

/** One version of a member's or client's certificate, key and trusted CAs. Immutable: a reload creates a new instance. */
final class Credentials {
    private static final String PROTOCOL = "TLSv1.3";
    /** Seven days (RFC 8446, 4.6.1). */
    private static final int TICKET_LIFETIME_MAX_S = 604_800;

    private final SSLContext context;
    /** The chain and the authorities are null if the application supplied the {@code SSLContext}. */
    private final X509Certificate[] chain;
    private final Authorities authorities;

    /** The files of the CAs, the certificate and the key. Empty if the application supplied the {@code SSLContext}. */
    private final List<PemFile> files;

    Credentials(final SSLContext context) {
        this.context = context;
        chain = null;
        authorities = null;
        files = List.of();
    }

    /** @throws EngineException if a file is not valid, or the key does not belong to the certificate. */
    Credentials(final PemFile caFile, final PemFile certificateFile, final PemFile keyFile) {
        files = List.of(caFile, certificateFile, keyFile);
        final List<X509Certificate> trusted = caFile.certificates();
        chain = certificateFile.certificates().toArray(new X509Certificate[0]);
        final PrivateKey key = keyFile.privateKey();
        try {
            if (!PrivateKeys.isPair(key, chain[0].getPublicKey())) {
                throw keyFile.error("does not match the first certificate in " + certificateFile.path() + ": name the key that it was issued for");
            }
            authorities = new Authorities(trusted);
            context = SSLContext.getInstance(PROTOCOL);
            context.init(new KeyManager[] {new SingleKeyManager(chain, key)}, new TrustManager[] {authorities}, null);
            // The JDK issues no ticket for a session that may outlive one. A resumed session would skip the check of the host name.
            context.getServerSessionContext().setSessionTimeout(TICKET_LIFETIME_MAX_S + 1);
        } catch (final GeneralSecurityException | IOException ex) {
            throw keyFile.error("cannot be used by this JDK (" + ex.getMessage() + "): use RSA, ECDSA with P-256 or P-384, or Ed25519");
        }
    }

    List<PemFile> files() {
        return files;
    }

    /** @param host the host for which the peer's certificate must be valid, or null. After the handshake, also check it with {@link HostNames}. */
    SSLEngine newEngine(final TlsEnd end, final String host) {
        // Without a port the JDK caches no session, so every handshake exchanges the current certificates.
        final SSLEngine engine = context.createSSLEngine(host, -1);
        engine.setUseClientMode(end.isTlsClient());
        final SSLParameters parameters = engine.getSSLParameters();
        parameters.setProtocols(new String[] {PROTOCOL});
        parameters.setApplicationProtocols(new String[] {end.protocol()});
        parameters.setNeedClientAuth(true);
        parameters.setEndpointIdentificationAlgorithm(HostNames.isCheckedByJdk(host) ? "HTTPS" : null);
        engine.setSSLParameters(parameters);
        return engine;
    }

    /**
     * Checks that a chain is still trusted, and returns the Unix time in ms until which it is. If the application supplied the {@code SSLContext},
     * only the dates can be checked. CAs that had already expired when its trust manager accepted the chain were not needed, and are ignored.
     */
    long validUntilMs(final X509Certificate[] ofChain, final long acceptedMs, final long nowMs) throws CertificateRefusal {
        if (authorities != null) {
            return authorities.validUntilMs(ofChain, nowMs);
        }
        final long expiryMs = earliestExpiryMs(ofChain, acceptedMs);
        Authorities.checkDates(ofChain[0], expiryMs, nowMs);
        return expiryMs;
    }

    private static long earliestExpiryMs(final X509Certificate[] ofChain, final long notBeforeMs) {
        return Stream.of(ofChain).mapToLong(Authorities::expiryMs).filter(expiryMs -> expiryMs >= notBeforeMs)
            .reduce(Authorities.expiryMs(ofChain[0]), Math::min);
    }

    static void checkRole(final X509Certificate certificate, final boolean isMember) throws CertificateRefusal {
        if (!TlsRole.of(certificate).contains(isMember ? TlsRole.MEMBER : TlsRole.READ)) {
            throw new CertificateRefusal(isMember ? TlsCause.NOT_MEMBER : TlsCause.NO_ROLE, certificate, "");
        }
    }

    /** Returns this process's certificate and its intermediates, or null if the application supplied the {@code SSLContext}. */
    X509Certificate[] chain() {
        return chain;
    }

    /** Returns the Unix time in ms at which this process's chain or its CA expires, or has expired. The CA need not be in the bundle. */
    long ownExpiryMs(final X509Certificate[] ownChain, final long nowMs) {
        try {
            return validUntilMs(ownChain, nowMs, nowMs);
        } catch (final CertificateRefusal refusal) {
            return Math.min(earliestExpiryMs(ownChain, nowMs), authorities == null ? Long.MAX_VALUE : authorities.expiredIssuerMs(ownChain, nowMs));
        }
    }
}
