package io.cairn.engine.net.driver;

import io.aeron.ChannelUri;
import io.aeron.ChannelUriStringBuilder;
import io.aeron.CommonContext;
import io.aeron.logbuffer.FrameDescriptor;
import io.cairn.engine.net.Endpoints;
import io.cairn.engine.net.auth.Gate;
import io.cairn.engine.raft.Membership;
import org.agrona.BitUtil;
import org.agrona.concurrent.SystemNanoClock;

import java.net.InetAddress;
import java.security.SecureRandom;

/**
 * Where each member is to be found: the channels and streams of Aeron. A member has ten UDP ports from its base port on; between members inside one
 * driver everything is shared memory instead, told apart by stream.
 *
 * <pre>
 *   base + 0 clients | + 1 control | + 2 log | + 3 snapshot | + 4 … + 9 reserved
 * </pre>
 *
 * <p>Owner: written before it is used, and by the Sequencer's thread where members change.
 */
public final class TransportChannels {
    /** Ports that a member may use, from its base port on. */
    public static final int PORTS = 10;

    /** Bytes of a fragment between clients and members over shared memory, where no network limits it. */
    public static final int SHARED_MEMORY_MTU = 16 * 1024;
    /**
     * Bytes of a term buffer between a client and a member. A connection takes six of them at either end. A longer request than an eighth of it
     * has the connection made anew with longer ones; answers of any length come in parts.
     */
    public static final int CLIENT_TERM_LENGTH = 1 << 20;
    /** Stream of clients over UDP. */
    public static final int CLIENT_STREAM = 1_000;

    private static final int CLIENTS_PORT = 0;
    private static final int CONTROL_PORT = 1;
    private static final int LOG_PORT = 2;
    private static final int SNAPSHOT_PORT = 3;
    /** An eighth of it is longer than any message of a transfer. */
    private static final int SNAPSHOT_TERM_LENGTH = 1 << 20;
    private static final int PORT_MAX = 65_535;
    private static final int STREAM_BASE = 2_000;
    private static final int STREAMS = 10;
    private static final int DATAGRAMS_MIN = 8;
    private static final SecureRandom SESSIONS = new SecureRandom();

    private final String[] endpoints = new String[Membership.MEMBERS_MAX];
    private final String[] hosts = new String[Membership.MEMBERS_MAX];
    private final int[] ports = new int[Membership.MEMBERS_MAX];
    private final HostAddresses addresses;
    private final boolean ipc;
    private final int controlTermLength;
    private final int logTermLength;
    private final int mtuLength;

    /**
     * As the other, with the name server of this machine.
     *
     * @param ipc               true for members inside one driver.
     * @param controlTermLength bytes of a term buffer of the control stream, a power of two from 64 KiB.
     * @param logTermLength     bytes of a term buffer of the log stream; an eighth of it, or 16 MiB, is the longest message.
     * @param mtuLength         bytes of a datagram, or {@link Datagrams#BY_NETWORK}; the same for all members.
     */
    public TransportChannels(final boolean ipc, final int controlTermLength, final int logTermLength, final int mtuLength) {
        this(new HostAddresses(InetAddress::getAllByName, SystemNanoClock.INSTANCE), ipc, controlTermLength, logTermLength, mtuLength);
    }

    /**
     * @param addresses         where hosts are.
     * @param ipc               true for members inside one driver.
     * @param controlTermLength bytes of a term buffer of the control stream, a power of two from 64 KiB.
     * @param logTermLength     bytes of a term buffer of the log stream; an eighth of it, or 16 MiB, is the longest message.
     * @param mtuLength         bytes of a datagram, or {@link Datagrams#BY_NETWORK}; the same for all members.
     */
    public TransportChannels(
        final HostAddresses addresses, final boolean ipc, final int controlTermLength, final int logTermLength, final int mtuLength) {
        this.addresses = addresses;
        this.ipc = ipc;
        this.controlTermLength = termLength(controlTermLength, mtuLength);
        this.logTermLength = termLength(logTermLength, mtuLength);
        this.mtuLength = mtuLength;
    }

    /**
     * What a term buffer must have: the driver refuses one that does not hold eight datagrams.
     *
     * @param wanted    bytes, a power of two.
     * @param mtuLength bytes of a datagram, or {@link Datagrams#BY_NETWORK}.
     * @return a power of two that is enough for both.
     */
    public static int termLength(final int wanted, final int mtuLength) {
        return Math.max(wanted, BitUtil.findNextPositivePowerOfTwo(DATAGRAMS_MIN * Datagrams.lengthMax(mtuLength)));
    }

    /**
     * A member is to be found there.
     *
     * @param id       of the member.
     * @param endpoint HOST:PORT, the first of its ports; null where that is not known.
     * @return true when the member can be reached.
     * @throws IllegalArgumentException when the endpoint is none.
     */
    public boolean endpoint(final int id, final String endpoint) {
        if (endpoint == null) {
            return ipc || hosts[id] != null;
        }
        final int port = Endpoints.port(endpoint);
        if (!isMemberPort(port)) {
            throw new IllegalArgumentException("member " + id + " has the endpoint '" + endpoint +
                "': write HOST:PORT, with ten free ports from PORT on" + Endpoints.hint(endpoint));
        }
        endpoints[id] = endpoint;
        hosts[id] = Endpoints.host(endpoint);
        ports[id] = port;
        return true;
    }

    /** @return where a member was said to be; null where that is not known. */
    public String endpoint(final int id) {
        return endpoints[id];
    }

    /**
     * Where a member is to be found now; never waits.
     *
     * @return ADDRESS:PORT, or the member's number in shared memory; null while the address is not known.
     */
    public String place(final int id) {
        return ipc ? Integer.toString(id) : addresses.place(endpoint(id));
    }

    /**
     * Where a member listens to clients.
     *
     * @param id of the member.
     * @return the channel.
     */
    public String clientsOf(final int id) {
        return channel(id, CLIENTS_PORT, logTermLength);
    }

    /**
     * The stream on which a member listens to clients. Over UDP the port tells members apart, and a client need not know who listens there.
     *
     * @param id of the member.
     * @return the stream.
     */
    public int clientsStreamOf(final int id) {
        return ipc ? clientStream(id) : CLIENT_STREAM;
    }

    /**
     * The same over shared memory, where the stream alone tells members apart.
     *
     * @param id of the member.
     * @return the stream.
     */
    public static int clientStream(final int id) {
        return STREAM_BASE + STREAMS * id;
    }

    /** @param distance of a port from the member's first one. */
    static Gate.Port purposeOf(final int distance) {
        return distance == CLIENTS_PORT ? Gate.Port.CLIENTS : distance == CONTROL_PORT ? Gate.Port.CONTROL : Gate.Port.BULK;
    }

    /**
     * A driver counts its sessions up, so whoever has seen one could ask for the next ones before their owner does.
     *
     * @param channel of a publication.
     * @return the same, over the network with a session that nobody can foresee.
     */
    public static String withDrawnSession(final String channel) {
        return channel.startsWith(CommonContext.IPC_CHANNEL) ? channel : ChannelUri.addSessionId(channel, SESSIONS.nextInt());
    }

    /** @return true if a member's ports can begin at this one. */
    public static boolean isMemberPort(final int port) {
        return port >= 1 && port <= PORT_MAX - PORTS;
    }

    /** @return true if all members are inside one media driver. */
    public boolean isSharedMemory() {
        return ipc;
    }

    /** @return channels with the same settings that know no endpoint and no address. */
    public TransportChannels emptyCopy() {
        return new TransportChannels(addresses.emptyCopy(), ipc, controlTermLength, logTermLength, mtuLength);
    }

    public String controlOf(final int id) {
        return channel(id, CONTROL_PORT, controlTermLength);
    }

    public String logOf(final int id) {
        return channel(id, LOG_PORT, logTermLength);
    }

    public String snapshotOf(final int id) {
        return channel(id, SNAPSHOT_PORT, SNAPSHOT_TERM_LENGTH);
    }

    public int snapshotStreamOf(final int id) {
        return STREAM_BASE + STREAMS * id + SNAPSHOT_PORT;
    }

    public int controlStreamOf(final int id) {
        return STREAM_BASE + STREAMS * id + CONTROL_PORT;
    }

    public int logStreamOf(final int id) {
        return STREAM_BASE + STREAMS * id + LOG_PORT;
    }

    public int messageBytesMax() {
        return FrameDescriptor.computeMaxMessageLength(logTermLength);
    }

    private String channel(final int id, final int port, final int termLength) {
        final ChannelUriStringBuilder builder = new ChannelUriStringBuilder().termLength(termLength).sparse(true);
        if (ipc) {
            return builder.media("ipc").mtu(Datagrams.lengthMax(mtuLength)).build();
        }
        if (hosts[id] == null) {
            throw new IllegalArgumentException("no endpoint is known of member " + id);
        }
        final String place = addresses.place(Endpoints.of(hosts[id], ports[id] + port));
        if (place == null) {
            throw new IllegalArgumentException("the address of member " + id + " is not known: " + hosts[id]);
        }
        return builder.media("udp").mtu(Datagrams.length(mtuLength, place)).endpoint(place).build();
    }
}
