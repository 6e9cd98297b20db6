package io.cairn.engine.net.tls;

import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLException;

/**
 * Checks one version of this process's certificate as its peers will, so that a bad renewal is noticed while the previous certificate is still valid.
 * A member assumes that its peers trust the same CAs as it does, and runs a handshake with itself. A client's CA need not be in its own bundle, so it
 * checks only dates, role and key usage. Not thread-safe.
 */
final class OwnCertificate {
    private static final String ANY_USAGE = "2.5.29.37.0";
    private static final String SERVER_AUTH = "1.3.6.1.5.5.7.3.1";
    private static final String CLIENT_AUTH = "1.3.6.1.5.5.7.3.2";
    private static final int DIGITAL_SIGNATURE = 0;
    private static final int HANDSHAKE_ROUNDS_MAX = 8;

    private final Credentials credentials;
    private final boolean isMember;
    private final String host;

    /** The time until which the last check of the chain holds. */
    private long validUntilMs = Long.MIN_VALUE;
    private boolean isHandshakeDone;
    private CertificateRefusal handshakeRefusal;

    /** @param host the host for which a member's certificate must be valid, or null if there is none. */
    OwnCertificate(final Credentials credentials, final boolean isMember, final String host) {
        this.credentials = credentials;
        this.isMember = isMember;
        this.host = host;
    }

    Credentials credentials() {
        return credentials;
    }

    /** Returns why peers will refuse the certificate, or null if no problem is known. */
    String problem(final long nowMs) {
        try {
            if (credentials.chain() != null && nowMs > validUntilMs) {
                validUntilMs = check(credentials.chain(), nowMs);
            }
            return null;
        } catch (final CertificateRefusal refusal) {
            return refusal.explain(isMember ? "this member" : "this client");
        }
    }

    private long check(final X509Certificate[] chain, final long nowMs) throws CertificateRefusal {
        final long expiryMs = isMember ? credentials.validUntilMs(chain, nowMs, nowMs) : credentials.ownExpiryMs(chain, nowMs);
        Authorities.checkDates(chain[0], expiryMs, nowMs);
        Credentials.checkRole(chain[0], isMember);
        if (!permitsUsage(chain[0])) {
            throw new CertificateRefusal(TlsCause.KEY_USAGE, chain[0], "");
        }
        if (isMember && !isHandshakeDone) {
            handshakeRefusal = testHandshake(chain);
            isHandshakeDone = true;
        }
        if (handshakeRefusal != null) {
            throw handshakeRefusal;
        }
        return expiryMs;
    }

    private boolean permitsUsage(final X509Certificate certificate) {
        try {
            final List<String> usages = certificate.getExtendedKeyUsage();
            final boolean maySign = certificate.getKeyUsage() == null || certificate.getKeyUsage()[DIGITAL_SIGNATURE];
            if (!maySign) {
                return false;
            }
            if (usages == null || usages.contains(ANY_USAGE)) {
                return true;
            }
            return usages.contains(CLIENT_AUTH) && (!isMember || usages.contains(SERVER_AUTH));
        } catch (final CertificateParsingException ex) {
            return false;
        }
    }

    /** Runs a handshake between members in memory, with this certificate at both ends. Returns the refusal, or null if it succeeds. */
    private CertificateRefusal testHandshake(final X509Certificate[] chain) {
        final TlsRecords sender = new TlsRecords(() -> { });
        final TlsRecords receiver = new TlsRecords(() -> { });
        try {
            sender.start(credentials.newEngine(TlsEnd.SENDER, host));
            receiver.start(credentials.newEngine(TlsEnd.RECEIVER, host));
            for (int round = 0; round < HANDSHAKE_ROUNDS_MAX; round++) {
                if (step(sender, receiver) & step(receiver, sender)) {
                    HostNames.checkUnlessJdkDoes(chain[0], host);
                    return null;
                }
            }
            throw new SSLException("the handshake makes no progress");
        } catch (final SSLException | CertificateRefusal | RuntimeException ex) {
            final CertificateRefusal refusal = CertificateRefusal.of(ex, chain[0], host);
            return refusal != null ? refusal : new CertificateRefusal(TlsCause.PROTOCOL, chain[0], String.valueOf(ex.getMessage()));
        }
    }

    private static boolean step(final TlsRecords from, final TlsRecords to) throws SSLException {
        final boolean isComplete = from.handshake();
        to.append(from.output(), from.unsentOffset(), from.unsentLength());
        from.onSent(from.unsentLength());
        return isComplete;
    }
}
