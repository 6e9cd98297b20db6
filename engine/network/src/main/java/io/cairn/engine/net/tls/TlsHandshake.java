package io.cairn.engine.net.tls;

import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.Set;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;

/**
 * Runs the handshake of one session, and then holds the peer's identity. The handshake runs in steps on the {@link TlsService} thread, one step for
 * each batch of bytes from the peer. That thread owns the {@link TlsRecords} from {@link #submit} until {@link #isRunning} is false again. At all
 * other times the session's thread owns them.
 */
final class TlsHandshake {
    private final TlsEnd end;
    private final TlsPeer peer;
    private final TlsRecords records;
    private final Runnable wakeOwner;
    private volatile boolean isRunning;
    private volatile boolean isAbandoned;
    private volatile TlsFailure failure;
    private volatile X509Certificate[] ownChain;

    // Written during a step, and published by the volatile write to {@code isRunning}.
    private X509Certificate[] peerChain;
    private Set<TlsRole> roles;
    private long acceptedMs;
    private long expiryMs;

    TlsHandshake(final TlsEnd end, final TlsPeer peer, final TlsRecords records, final Runnable wakeOwner) {
        this.end = end;
        this.peer = peer;
        this.records = records;
        this.wakeOwner = wakeOwner;
    }

    /** Queues the next handshake step. Called by the session's thread. */
    void submit(final TlsService service) {
        isRunning = true;
        if (!service.submit(this)) {
            fail(TlsCause.OVERLOADED, "too many handshakes");
        }
    }

    /** Processes the handshake bytes that have arrived, on the service thread. Returns true if the peer is now authenticated. */
    boolean step(final Credentials credentials, final long nowMs) {
        try {
            if (!isAbandoned) {
                advance(credentials, nowMs);
            }
        } catch (final SSLException | CertificateRefusal | RuntimeException | LinkageError ex) {
            refuse(ex);
        } catch (final OutOfMemoryError ex) {
            fail(TlsCause.OVERLOADED, "out of memory");
        } finally {
            isRunning = false;
            wakeOwner.run();
        }
        return roles != null;
    }

    private void advance(final Credentials credentials, final long nowMs) throws SSLException, CertificateRefusal {
        if (!records.isStarted()) {
            ownChain = credentials.chain();
            records.start(credentials.newEngine(end, peer.host()));
        }
        if (records.handshake()) {
            final SSLSession session = records.session();
            peerChain = x509(session.getPeerCertificates());
            ownChain = x509(session.getLocalCertificates());
            // Check the peer again: the engine may have used CAs that a reload has since removed, or resumed a session that they admitted.
            acceptedMs = session.getCreationTime();
            expiryMs = credentials.validUntilMs(peerChain, acceptedMs, nowMs);
            HostNames.checkUnlessJdkDoes(peerChain[0], peer.host());
            Credentials.checkRole(peerChain[0], end != TlsEnd.GATEWAY);
            roles = TlsRole.of(peerChain[0]);
        }
    }

    private static X509Certificate[] x509(final Certificate[] chain) {
        return chain == null ? null : Arrays.copyOf(chain, chain.length, X509Certificate[].class);
    }

    /**
     * Ends the session if the certificate that the peer opened it with has expired or is no longer trusted. That is routine, because the peer has
     * usually renewed its certificate since. If it has not, the next handshake refuses it. Runs on the service thread.
     *
     * @return false once the session has ended.
     */
    boolean recheck(final Credentials credentials, final boolean isReloaded, final long nowMs) {
        try {
            if (!isAbandoned && (isReloaded || nowMs > expiryMs)) {
                expiryMs = credentials.validUntilMs(peerChain, acceptedMs, nowMs);
            }
        } catch (final CertificateRefusal | RuntimeException ex) {
            fail(TlsCause.INTERRUPTED, "the certificate that it began with has expired or lost its CA");
            wakeOwner.run();
        }
        return !isAbandoned && failure == null;
    }

    private void refuse(final Throwable error) {
        final CertificateRefusal refusal = CertificateRefusal.of(error, null, peer.host());
        if (refusal == null) {
            fail(TlsCause.PROTOCOL, String.valueOf(error.getMessage()).replaceAll("\\p{C}", "?"));
        } else {
            fail(new TlsFailure(refusal.reason(), false, refusal.explain(peer.name())));
        }
    }

    /** Ends the session for a cause that is not about a certificate. Any thread may call this. */
    void fail(final TlsCause cause, final String detail) {
        fail(new TlsFailure(cause, false, "the TLS session with " + peer.name() + " " + cause.explain(detail)));
    }

    /** Records that the peer has ended the session. Called by the session's thread. */
    void onClosedByPeer(final TlsCause cause) {
        final X509Certificate[] chain = ownChain;
        final String subject = chain == null ? "" : " " + CertificateRefusal.quoted(chain[0].getSubjectX500Principal());
        fail(new TlsFailure(cause, true, !cause.isAboutCertificate() ? "the TLS session with " + peer.name() + " " + cause.explain("at its end") :
            peer.name() + " refused the certificate" + subject + " of this " + (end == TlsEnd.CLIENT ? "client" : "member") + ", which " +
            cause.explain("")));
    }

    private void fail(final TlsFailure first) {
        if (failure == null) {
            failure = first;
        }
    }

    /** Tells the service to skip and forget this handshake, because the session is closed. */
    void abandon() {
        isAbandoned = true;
    }

    boolean isRunning() {
        return isRunning;
    }

    /** Returns true once the peer is authenticated. The session's thread may call this only while no step is running. */
    boolean isFinished() {
        return roles != null;
    }

    TlsFailure failure() {
        return failure;
    }

    TlsEnd end() {
        return end;
    }

    X509Certificate[] ownChain() {
        return ownChain;
    }

    Set<TlsRole> roles() {
        return roles;
    }

    String peerSubject() {
        return CertificateRefusal.quoted(peerChain[0].getSubjectX500Principal());
    }
}
