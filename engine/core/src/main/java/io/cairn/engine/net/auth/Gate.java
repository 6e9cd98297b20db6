package io.cairn.engine.net.auth;

import io.aeron.protocol.SetupFlyweight;
import io.cairn.engine.client.Authenticator;
import io.cairn.engine.client.SharedSecret;

import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * What a member or a client shows when it asks for a stream, and what a member asks of others at each of its ports.
 *
 * <p>Whoever shows a {@link AdmissionToken} gets a stream at once, whatever strangers do. Some cannot: older programs, those with a media driver
 * outside, clients with an authenticator of their own. They wait among the strangers ({@link PendingStreams}) until they have proven themselves by
 * what they say: a client by its answer, a member by a sealed message on its stream of short ones. The long streams of members have no such room;
 * without a pass they are given only to the host of a member that proved itself so.
 *
 * <p>Threads: the driver's conductor makes the gates of the ports, its receiver owns them, and the Sequencer says who has proven itself.
 */
public final class Gate {
    /** What a port is for. */
    public enum Port {
        CLIENTS, CONTROL, BULK
    }

    /** Of a client's stream without a pass: an eighth of it is the longest message of Aeron. */
    private static final int CLIENT_TERM_LENGTH_MAX = 128 << 20;
    /** Holds eight of the longest datagrams. */
    private static final int CONTROL_TERM_LENGTH_MAX = 1 << 19;

    private final List<byte[]> keys;
    private final boolean guardsClients;
    private final boolean guardsMembers;
    private final AtomicLong refused = new AtomicLong();
    private volatile PendingStreams clients;
    private volatile PendingStreams members;

    private Gate(final Authenticator authenticator, final boolean guardsClients, final boolean guardsMembers) {
        keys = authenticator instanceof SharedSecret secret ? secret.keysFor(AdmissionToken.PURPOSE) : List.of();
        this.guardsClients = guardsClients;
        this.guardsMembers = guardsMembers;
    }

    /** @param authenticator of a client; null for none. */
    public static Gate ofClient(final Authenticator authenticator) {
        return new Gate(authenticator, false, false);
    }

    /**
     * @param authenticator   of a member; null where everybody may come in.
     * @param isProofRequired whether only members are heard that prove who they are.
     */
    public static Gate ofMember(final Authenticator authenticator, final boolean isProofRequired) {
        return new Gate(authenticator, authenticator != null, isProofRequired);
    }

    /**
     * For a member that requires TLS, which guards all ports.
     *
     * @param authenticator null, unless it also has a secret to make admission tokens with.
     */
    public static Gate ofTlsMember(final Authenticator authenticator) {
        return new Gate(authenticator, true, true);
    }

    /** @return whether there is a secret to make passes with. */
    public boolean hasPasses() {
        return !keys.isEmpty();
    }

    /** @return for one thread. */
    public AdmissionToken newPass() {
        return new AdmissionToken(keys, SetupFlyweight.HEADER_LENGTH);
    }

    /**
     * A port is opened, maybe again by another driver.
     *
     * @param roomBytes what is free where the driver keeps its streams.
     * @return null where everybody is let in.
     */
    public PortGate open(final Port port, final LongSupplier roomBytes) {
        if (port == Port.CLIENTS ? !guardsClients : !guardsMembers) {
            return null;
        }
        if (port == Port.BULK) {
            return new PortGate(newPass(), this::admitsFromHostOfMember, refused);
        }
        final PendingStreams room = new PendingStreams(port == Port.CLIENTS ? CLIENT_TERM_LENGTH_MAX : CONTROL_TERM_LENGTH_MAX, roomBytes);
        if (port == Port.CLIENTS) {
            clients = room;
        } else {
            members = room;
        }
        return new PortGate(newPass(), room, refused);
    }

    private boolean admitsFromHostOfMember(final AdmittedStream stream, final long nowNs) {
        final PendingStreams room = members;
        if (room != null && room.hasProven(stream.sender().getAddress(), nowNs)) {
            stream.prove();
        }
        return stream.isProven();
    }

    /** Sequencer: the client of this session has given a good answer. */
    public void onClientProven(final int sessionId) {
        prove(clients, sessionId);
    }

    /** Sequencer: a sealed message that is new came in this session, at the port for short ones. */
    public void onMemberProven(final int sessionId) {
        prove(members, sessionId);
    }

    /** Conductor: the driver has released the memory of that session, so its slot is free. */
    public void onReleased(final Port port, final int sessionId) {
        final PendingStreams room = port == Port.CLIENTS ? clients : port == Port.CONTROL ? members : null;
        if (room != null) {
            room.release(sessionId);
        }
    }

    private static void prove(final PendingStreams room, final int sessionId) {
        if (room != null) {
            room.prove(sessionId);
        }
    }

    /** @return datagrams that were kept from the driver. Any thread. */
    public long refusedCount() {
        return refused.get();
    }
}
