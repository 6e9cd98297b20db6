package io.cairn.engine;

import io.cairn.engine.client.Authenticator;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.LeaderListener;
import io.cairn.engine.client.ReadFrom;
import io.cairn.engine.client.SharedSecret;
import io.cairn.engine.config.DriverMode;
import io.cairn.engine.net.Endpoints;
import io.cairn.engine.net.driver.Datagrams;
import io.cairn.engine.net.driver.HostAddresses;
import io.cairn.engine.net.driver.TransportChannels;
import io.cairn.engine.net.tls.TlsService;
import io.cairn.engine.net.tls.TlsSettings;
import io.cairn.engine.node.events.SecurityEvents;
import io.cairn.engine.rpc.client.RemoteSettings;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.SystemEpochClock;
import org.agrona.concurrent.SystemNanoClock;

import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;

/**
 * Settings for a {@link CairnClient}. Set either {@link #cluster} or {@link #sharedMemory}, then pass the context to {@link CairnClient#connect}. Not
 * thread-safe.
 */
public final class CairnClientContext {
    private static final int BUFFER_LENGTH_MIN = 1 << 14;
    private static final int TERM_LENGTH_MIN = 1 << 16;
    private static final int SMALL_REPLY_BYTES = 128;
    private static final int IN_FLIGHT_MAX = 1_024;

    private final List<String> targets = new ArrayList<>();
    private boolean isSharedMemory;
    private Path aeronDirectory;
    private long clusterId;
    private Authenticator authenticator;
    private TlsSettings tls;
    private long timeoutNs = TimeUnit.SECONDS.toNanos(30);
    private long livenessNs = TimeUnit.SECONDS.toNanos(2);
    private long sessionTimeoutNs = TimeUnit.HOURS.toNanos(1);
    private int inFlightMax = IN_FLIGHT_MAX;
    private int bufferLength = 1 << 24;
    private int mtuLength = Datagrams.BY_NETWORK;
    private ReadFrom readFrom = ReadFrom.LEADER;
    private boolean isInvoker;
    private boolean failsWhenFull;
    private HostAddresses.Lookup hostLookup = InetAddress::getAllByName;
    private IdleStrategy idleStrategy;
    private LeaderListener leaderListener;

    /**
     * Creates a context with the defaults: a dedicated client thread that also runs an embedded media driver, and a request timeout of 30 seconds.
     */
    public CairnClientContext() {
    }

    /**
     * Adds the endpoints of members to connect to. A subset is enough, because the client discovers the other members.
     *
     * @param endpoints a comma-separated list of HOST:PORT.
     */
    public CairnClientContext cluster(final String endpoints) {
        for (final String endpoint : endpoints.split(",", -1)) {
            final String trimmed = endpoint.strip();
            if (!TransportChannels.isMemberPort(Endpoints.port(trimmed))) {
                throw new EngineException("'" + trimmed +
                    "' is not a valid member: write HOST:PORT, separated by commas, as the members were started with" +
                    Endpoints.ipv6Hint(trimmed));
            }
            targets.add(trimmed);
        }
        return this;
    }

    /**
     * Connects through shared memory to members that all use one media driver on this machine.
     *
     * @param directory the directory of that driver, which must be running.
     * @param memberIds the ids of some or all members.
     */
    public CairnClientContext sharedMemory(final Path directory, final int... memberIds) {
        isSharedMemory = true;
        aeronDirectory = directory;
        Arrays.stream(memberIds).mapToObj(Integer::toString).forEach(targets::add);
        return this;
    }

    /** Uses the running media driver in the given directory instead of an embedded one. */
    public CairnClientContext aeronDirectory(final Path directory) {
        aeronDirectory = directory;
        return this;
    }

    /** Sets the expected cluster id; the client refuses to talk to any other cluster. The default, 0, accepts any. */
    public CairnClientContext clusterId(final long id) {
        clusterId = id;
        return this;
    }

    /** Sets how the client and the cluster authenticate each other, for example with a {@link SharedSecret}. */
    public CairnClientContext authenticator(final Authenticator value) {
        authenticator = value;
        return this;
    }

    /**
     * Enables mutual TLS with PEM files, which are reloaded when they change. The client then never sends clear text, and needs no secret.
     *
     * @param caFile the CAs that sign the members' certificates.
     * @param certificateFile this client's certificate, followed by any intermediate CAs. Its OU sets the client's role: read, write or admin.
     * @param keyFile the unencrypted private key, in PKCS#8, PKCS#1 or SEC1 format.
     */
    public CairnClientContext tls(final Path caFile, final Path certificateFile, final Path keyFile) {
        tls = TlsSettings.ofFiles(caFile, certificateFile, keyFile);
        return this;
    }

    /**
     * Enables mutual TLS with the application's key and trust managers. Cairn checks host names, roles and expiry, but does not reload certificates.
     *
     * @param context an initialised context that supports TLS 1.3.
     */
    public CairnClientContext tls(final SSLContext context) {
        tls = TlsSettings.of(context);
        return this;
    }

    /**
     * Sets how long a request is retried across lost connections and elections. After that it fails with {@code UNAVAILABLE} if no member accepted
     * it, and otherwise with {@code UNKNOWN}. For a request that is queued behind others, the time starts again whenever the oldest is answered.
     *
     * @param value at least one millisecond; 30 seconds by default.
     */
    public CairnClientContext timeout(final Duration value) {
        timeoutNs = requirePositiveNs(value, "timeout");
        return this;
    }

    /**
     * Sets how long a member may be silent before the client considers it lost. Members send heartbeats to match it. The client follows a new
     * leader without waiting for this timeout. A read-only client tries another member after a fifth of it, but at least 400 ms.
     *
     * @param value preferably one second or more; 2 seconds by default.
     */
    public CairnClientContext livenessTimeout(final Duration value) {
        livenessNs = requirePositiveNs(value, "liveness timeout");
        return this;
    }

    /**
     * Sets how long, in log time, this client's sessions outlive the client. Sessions are kept alive while the client runs. The default is one hour.
     */
    public CairnClientContext sessionTimeout(final Duration value) {
        sessionTimeoutNs = requirePositiveNs(value, "session timeout");
        return this;
    }

    private static long requirePositiveNs(final Duration value, final String name) {
        if (value.toMillis() < 1) {
            throw new EngineException("the " + name + " must be at least a millisecond: " + value);
        }
        return value.toNanos();
    }

    /**
     * Sets the maximum number of requests in flight. The limit applies to all stores together, and separately to each allocation-free client. The
     * member enforces its own limit too.
     *
     * @param value at least 1; 1,024 by default.
     */
    public CairnClientContext inFlightMax(final int value) {
        inFlightMax = value;
        return this;
    }

    /**
     * Makes an asynchronous call of a store or machine client return a future that has failed with {@code BACK_PRESSURED}, instead of waiting, while
     * {@link #inFlightMax} calls or {@link #bufferLength} bytes are open. Such a call has no effect. Meant for event loops; off by default.
     */
    public CairnClientContext failWhenFull(final boolean value) {
        failsWhenFull = value;
        return this;
    }

    /**
     * Sets the size of the ring buffers that the stores share, and of those of each allocation-free client. A command may be at most an eighth of
     * this size.
     *
     * @param value a power of two, in bytes; 16 MiB by default.
     */
    public CairnClientContext bufferLength(final int value) {
        bufferLength = value;
        return this;
    }

    /**
     * Sets the maximum datagram length. By default it follows the network path to the member, so it is larger on loopback. Ignored when using shared
     * memory.
     *
     * @param value a multiple of 32, in bytes; 0 for the default.
     */
    public CairnClientContext mtu(final int value) {
        mtuLength = value;
        return this;
    }

    /**
     * Sets which members serve queries; the default is the leader. Any other choice makes the client read-only. It then uses the first member that
     * accepts it, in the order of the endpoints, and fails over to the next.
     */
    public CairnClientContext readFrom(final ReadFrom value) {
        readFrom = value;
        return this;
    }

    /**
     * Enables invoker mode, in which the client starts no thread. The application does the client's work by polling or by calling
     * {@link CairnClient#doWork}, and must use a single thread for everything.
     */
    public CairnClientContext invoker(final boolean value) {
        isInvoker = value;
        return this;
    }

    /**
     * Sets the idle strategy of the client's thread. By default the thread sleeps until a request or datagram arrives; with an external media driver
     * it backs off to pauses of 50 microseconds.
     *
     * @param value a strategy that no other thread uses.
     */
    public CairnClientContext idleStrategy(final IdleStrategy value) {
        idleStrategy = value;
        return this;
    }

    /**
     * Sets a listener that is told when the client has reached no leader for its {@link #livenessTimeout}, and when it reaches one again. The client
     * then stays connected to every member.
     */
    public CairnClientContext leaderListener(final LeaderListener value) {
        leaderListener = value;
        return this;
    }

    /** Returns the listener, or null. */
    LeaderListener leaderListener() {
        return leaderListener;
    }

    /** Replaces the system's DNS resolver, for tests. */
    CairnClientContext hostLookup(final HostAddresses.Lookup value) {
        hostLookup = value;
        return this;
    }

    RemoteSettings conclude() {
        if (targets.isEmpty()) {
            throw new EngineException("no member is named: call CairnClientContext.cluster(\"HOST:PORT,…\")");
        }
        if (Integer.bitCount(bufferLength) != 1 || bufferLength < BUFFER_LENGTH_MIN) {
            throw new EngineException("the buffer must be a power of two of at least " + BUFFER_LENGTH_MIN + " bytes: " + bufferLength);
        }
        if (inFlightMax < 1 || (long)inFlightMax * SMALL_REPLY_BYTES > bufferLength / 2) {
            throw new EngineException(inFlightMax + " requests in flight need a buffer of at least " + 2L * inFlightMax * SMALL_REPLY_BYTES +
                " bytes, it has " + bufferLength);
        }
        return new RemoteSettings(
            List.copyOf(targets),
            isSharedMemory,
            clusterId,
            authenticator,
            tls == null ? null : new TlsService(tls, null, SecurityEvents::logForClient, SystemEpochClock.INSTANCE),
            timeoutNs,
            livenessNs,
            inFlightMax,
            bufferLength,
            Math.max(TERM_LENGTH_MIN, bufferLength),
            isSharedMemory ? TransportChannels.SHARED_MEMORY_MTU : mtuLength,
            readFrom,
            new HostAddresses(hostLookup, SystemNanoClock.INSTANCE));
    }

    DriverMode driverMode() {
        return aeronDirectory == null ? DriverMode.INVOKER : DriverMode.EXTERNAL;
    }

    /** Returns the directory of the external media driver, or null if the driver is embedded. */
    Path aeronDirectory() {
        return aeronDirectory;
    }

    boolean isInvoker() {
        return isInvoker;
    }

    boolean failsWhenFull() {
        return failsWhenFull;
    }

    long sessionTimeoutNs() {
        return sessionTimeoutNs;
    }

    long timeoutNs() {
        return timeoutNs;
    }

    IdleStrategy idleStrategy() {
        return idleStrategy;
    }
}
