package io.cairn.engine.net.auth;

import io.aeron.protocol.SetupFlyweight;
import io.cairn.engine.client.Authenticator;
import io.cairn.engine.client.SharedSecret;

import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Admission control for Aeron streams. Creates the tokens that a member or client presents, and the filter for each of a member's ports.
 *
 * <p>A peer with an {@link AdmissionToken} gets its stream immediately, even during a flood. External media drivers and clients
 * without the shared secret send no token. Their streams occupy the limited slots of {@link PendingStreams} until they authenticate: a client by its
 * handshake, a member by an authenticated message on its control stream. The log and snapshot ports have no such slots. Without a token, they admit
 * only the host of a member that has authenticated on the control port.
 *
 * <p>The driver's conductor thread creates the port filters, its receiver thread owns them, and the Sequencer reports who has authenticated.
 */
public final class AdmissionControl {
    /** The traffic that a port carries: client connections, control messages of members, or log entries and snapshots. */
    public enum Port {
        CLIENTS, CONTROL, BULK
    }

    /** Largest term buffer of a client stream without a token. Aeron needs this size for its maximum message length, which is an eighth of a term. */
    private static final int CLIENT_TERM_LENGTH_MAX = 128 << 20;
    /** TLS carries messages of any length in short frames, so its clients need no larger term buffer. */
    private static final int TLS_TERM_LENGTH_MAX = 1 << 20;
    /** Largest term buffer of a control stream without a token. It holds eight datagrams of the maximum size. */
    private static final int CONTROL_TERM_LENGTH_MAX = 1 << 19;

    private final List<byte[]> keys;
    private final boolean guardsClients;
    private final boolean guardsMembers;
    private final boolean requiresTls;
    private final AtomicLong refusedCount = new AtomicLong();
    private volatile PendingStreams clients;
    private volatile PendingStreams members;

    private AdmissionControl(final Authenticator authenticator, final boolean guardsClients, final boolean guardsMembers, final boolean requiresTls) {
        this.requiresTls = requiresTls;
        keys = authenticator instanceof SharedSecret secret ? secret.keysFor(AdmissionToken.PURPOSE) : List.of();
        this.guardsClients = guardsClients;
        this.guardsMembers = guardsMembers;
    }

    /** Creates the gate of a client, which guards no port. The authenticator may be null. */
    public static AdmissionControl ofClient(final Authenticator authenticator) {
        return new AdmissionControl(authenticator, false, false, false);
    }

    /**
     * Creates the gate of a member.
     *
     * @param authenticator the member's authenticator, or null to admit all clients.
     * @param isProofRequired true if other members must authenticate.
     */
    public static AdmissionControl ofMember(final Authenticator authenticator, final boolean isProofRequired) {
        return new AdmissionControl(authenticator, authenticator != null, isProofRequired, false);
    }

    /**
     * Creates the gate of a member that requires TLS. It guards all ports, and checks the frames of clients even after they have authenticated.
     *
     * @param authenticator the shared secret for admission tokens, or null if the member has none.
     */
    public static AdmissionControl ofTlsMember(final Authenticator authenticator) {
        return new AdmissionControl(authenticator, true, true, true);
    }

    /** Returns true if there is a shared secret from which to make admission tokens. */
    public boolean usesTokens() {
        return !keys.isEmpty();
    }

    /** Creates a codec for admission tokens, for use by one thread. */
    public AdmissionToken newToken() {
        return new AdmissionToken(keys, SetupFlyweight.HEADER_LENGTH);
    }

    /**
     * Creates the filter for a port that is being opened, or reopened after a driver restart.
     *
     * @param roomBytes supplies the free space in the driver's directory.
     * @return the filter, or null if the port admits every stream.
     */
    public PortFilter open(final Port port, final LongSupplier roomBytes) {
        if (port == Port.CLIENTS ? !guardsClients : !guardsMembers) {
            return null;
        }
        if (port == Port.BULK) {
            return new PortFilter(newToken(), this::isFromAuthenticatedHost, false, refusedCount);
        }
        final int clientTermLengthMax = requiresTls ? TLS_TERM_LENGTH_MAX : CLIENT_TERM_LENGTH_MAX;
        final PendingStreams pending = new PendingStreams(port == Port.CLIENTS ? clientTermLengthMax : CONTROL_TERM_LENGTH_MAX, roomBytes);
        if (port == Port.CLIENTS) {
            clients = pending;
        } else {
            members = pending;
        }
        return new PortFilter(newToken(), pending, requiresTls && port == Port.CLIENTS, refusedCount);
    }

    private boolean isFromAuthenticatedHost(final AdmittedStream stream, final long nowNs) {
        final PendingStreams pending = members;
        if (pending != null && pending.hasAuthenticated(stream.sender().getAddress(), nowNs)) {
            stream.markAuthenticated();
        }
        return stream.isAuthenticated();
    }

    /** Called by the Sequencer when the client of this Aeron session has authenticated. */
    public void onClientAuthenticated(final int sessionId) {
        markAuthenticated(clients, sessionId);
    }

    /** Called by the Sequencer when the connection on this Aeron session is closed, so that its client cannot keep the stream's memory. */
    public void onClientClosed(final int sessionId) {
        final PendingStreams pending = clients;
        if (pending != null) {
            pending.end(sessionId);
        }
    }

    /** Called by the Sequencer when an authenticated message, not a replay, has arrived in this Aeron session on the control port. */
    public void onMemberAuthenticated(final int sessionId) {
        markAuthenticated(members, sessionId);
    }

    /** Called by the driver's conductor after it has freed the memory of an Aeron session. Frees the session's slot. */
    public void onReleased(final Port port, final int sessionId) {
        final PendingStreams pending = port == Port.CLIENTS ? clients : port == Port.CONTROL ? members : null;
        if (pending != null) {
            pending.release(sessionId);
        }
    }

    private static void markAuthenticated(final PendingStreams pending, final int sessionId) {
        if (pending != null) {
            pending.markAuthenticated(sessionId);
        }
    }

    /** Returns the number of datagrams rejected before they reached the driver. Any thread may call this. */
    public long refusedCount() {
        return refusedCount.get();
    }
}
