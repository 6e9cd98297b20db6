package io.cairn.engine.net.driver;

import io.aeron.ChannelUri;
import io.aeron.ChannelUriStringBuilder;
import io.aeron.CommonContext;
import io.aeron.logbuffer.FrameDescriptor;
import io.cairn.engine.net.Endpoints;
import io.cairn.engine.net.auth.AdmissionControl;
import io.cairn.engine.raft.Membership;
import org.agrona.BitUtil;

import java.security.SecureRandom;

/**
 * Maps each member to its Aeron channels and stream ids. A member has ten UDP ports, starting at its base port. Members that share one driver use
 * shared memory (IPC) instead, and are distinguished by stream id.
 *
 * <pre>
 *   base + 0 clients | + 1 control | + 2 log | + 3 snapshot | + 4 … + 9 reserved
 * </pre>
 *
 * <p>Set up before first use. After that, only the Sequencer thread modifies it, when the membership changes.
 */
public final class TransportChannels {
    /** Number of consecutive ports reserved for a member, starting at its base port. */
    public static final int PORTS = 10;

    /** Fragment length between clients and members over shared memory, in bytes. */
    public static final int SHARED_MEMORY_MTU = 16 * 1024;
    /**
     * Initial term buffer length between a client and a member. A connection uses six term buffers at each end. A request longer than an eighth
     * of a term is sent in parts, as a long reply is.
     */
    public static final int CLIENT_TERM_LENGTH = 1 << 20;
    /** The term length for a handshake or one short request. Aeron's message limit, an eighth of it, holds the longest member list. */
    public static final int BRIEF_TERM_LENGTH = 1 << 18;
    /** The stream id for client requests over UDP. */
    public static final int CLIENT_STREAM = 1_000;

    private static final int CLIENTS_PORT = 0;
    private static final int CONTROL_PORT = 1;
    private static final int LOG_PORT = 2;
    private static final int SNAPSHOT_PORT = 3;
    /** A transfer moves at most half a term in each round trip, and takes six terms of shared memory at both ends. */
    private static final int SNAPSHOT_TERM_LENGTH = 4 << 20;
    private static final int PORT_MAX = 65_535;
    private static final int STREAM_BASE = 2_000;
    private static final int STREAMS = 10;
    private static final int DATAGRAMS_MIN = 8;
    private static final SecureRandom SESSIONS = new SecureRandom();

    private final String[] endpoints = new String[Membership.MEMBERS_MAX];
    private final String[] hosts = new String[Membership.MEMBERS_MAX];
    private final int[] ports = new int[Membership.MEMBERS_MAX];
    private final HostAddresses addresses;
    private final boolean isIpc;
    private final int controlTermLength;
    private final int logTermLength;
    private final int mtuLength;

    /**
     * Creates channels that know no endpoint yet.
     *
     * @param isIpc true if all members share one driver.
     * @param controlTermLength the control stream's term buffer length, a power of two of at least 64 KiB.
     * @param logTermLength the log stream's term buffer length. A message may be an eighth of it, up to 16 MiB.
     * @param mtuLength the datagram length or {@link Datagrams#BY_NETWORK}, which must be the same on all members.
     */
    public TransportChannels(
        final HostAddresses addresses, final boolean isIpc, final int controlTermLength, final int logTermLength, final int mtuLength) {
        this.addresses = addresses;
        this.isIpc = isIpc;
        this.controlTermLength = termLength(controlTermLength, mtuLength);
        this.logTermLength = termLength(logTermLength, mtuLength);
        this.mtuLength = mtuLength;
    }

    /**
     * Returns the wanted term length, raised if necessary to a power of two that holds eight datagrams, as the driver requires.
     *
     * @param mtuLength the datagram length, or {@link Datagrams#BY_NETWORK}.
     */
    public static int termLength(final int wanted, final int mtuLength) {
        return Math.max(wanted, BitUtil.findNextPositivePowerOfTwo(DATAGRAMS_MIN * Datagrams.lengthMax(mtuLength)));
    }

    /**
     * Sets a member's endpoint.
     *
     * @param endpoint HOST:PORT with the member's base port, or null to keep the current endpoint.
     * @return true if the member now has an endpoint or needs none.
     * @throws IllegalArgumentException if the endpoint is malformed.
     */
    public boolean endpoint(final int id, final String endpoint) {
        if (endpoint == null) {
            return isIpc || hosts[id] != null;
        }
        final int port = Endpoints.port(endpoint);
        if (!isMemberPort(port)) {
            throw new IllegalArgumentException("member " + id + " has the endpoint '" + endpoint +
                "': write HOST:PORT, with ten free ports from PORT on" + Endpoints.ipv6Hint(endpoint));
        }
        endpoints[id] = endpoint;
        hosts[id] = Endpoints.host(endpoint);
        ports[id] = port;
        return true;
    }

    /** Returns the member's HOST:PORT, or null if it is unknown. */
    public String endpoint(final int id) {
        return endpoints[id];
    }

    /** Returns the member's current ADDRESS:PORT without blocking, or null while its host is unresolved. Over shared memory, returns its id. */
    public String resolvedAddress(final int id) {
        return isIpc ? Integer.toString(id) : addresses.resolve(endpoint(id));
    }

    /** Returns the channel on which the member listens for clients. */
    public String clientChannel(final int id) {
        return channel(id, CLIENTS_PORT, logTermLength);
    }

    /**
     * Returns the stream id on which the member listens for clients. Over UDP it is the same for all members, so a client need not know a member's
     * id.
     */
    public int clientStreamId(final int id) {
        return isIpc ? clientStream(id) : CLIENT_STREAM;
    }

    /** Returns the stream id on which the member listens for clients over shared memory. */
    public static int clientStream(final int id) {
        return STREAM_BASE + STREAMS * id;
    }

    /** Returns the purpose of the port at the given offset from a member's base port. */
    static AdmissionControl.Port purposeOf(final int distance) {
        return distance == CLIENTS_PORT ? AdmissionControl.Port.CLIENTS : distance == CONTROL_PORT ? AdmissionControl.Port.CONTROL :
            AdmissionControl.Port.BULK;
    }

    /**
     * Adds a random session id to a UDP publication's channel. Aeron assigns session ids sequentially, so an attacker who saw one could otherwise
     * claim the next ones before their owner does.
     */
    public static String withRandomSessionId(final String channel) {
        return channel.startsWith(CommonContext.IPC_CHANNEL) ? channel : ChannelUri.addSessionId(channel, SESSIONS.nextInt());
    }

    /** Returns true if the port is valid as a member's base port. */
    public static boolean isMemberPort(final int port) {
        return port >= 1 && port <= PORT_MAX - PORTS;
    }

    /** Returns true if all members share one media driver. */
    public boolean isSharedMemory() {
        return isIpc;
    }

    /** Returns channels with the same settings, but without any endpoints or cached addresses. */
    public TransportChannels emptyCopy() {
        return new TransportChannels(addresses.emptyCopy(), isIpc, controlTermLength, logTermLength, mtuLength);
    }

    public String controlChannel(final int id) {
        return channel(id, CONTROL_PORT, controlTermLength);
    }

    public String logChannel(final int id) {
        return channel(id, LOG_PORT, logTermLength);
    }

    public String snapshotChannel(final int id) {
        return channel(id, SNAPSHOT_PORT, SNAPSHOT_TERM_LENGTH);
    }

    public int snapshotStreamId(final int id) {
        return STREAM_BASE + STREAMS * id + SNAPSHOT_PORT;
    }

    public int controlStreamId(final int id) {
        return STREAM_BASE + STREAMS * id + CONTROL_PORT;
    }

    public int logStreamId(final int id) {
        return STREAM_BASE + STREAMS * id + LOG_PORT;
    }

    public int messageBytesMax() {
        return FrameDescriptor.computeMaxMessageLength(logTermLength);
    }

    private String channel(final int id, final int port, final int termLength) {
        final ChannelUriStringBuilder builder = new ChannelUriStringBuilder().termLength(termLength).sparse(true);
        if (isIpc) {
            return builder.media("ipc").mtu(Datagrams.lengthMax(mtuLength)).build();
        }
        if (hosts[id] == null) {
            throw new IllegalArgumentException("no endpoint is known of member " + id);
        }
        final String place = addresses.resolve(Endpoints.of(hosts[id], ports[id] + port));
        if (place == null) {
            throw new IllegalArgumentException("the address of member " + id + " is not known: " + hosts[id]);
        }
        return builder.media("udp").mtu(Datagrams.length(mtuLength, place)).endpoint(place).build();
    }
}
