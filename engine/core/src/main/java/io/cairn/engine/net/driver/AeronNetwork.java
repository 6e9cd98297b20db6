package io.cairn.engine.net.driver;

import io.aeron.Aeron;
import io.aeron.CncFileDescriptor;
import io.aeron.CommonContext;
import io.aeron.Subscription;
import io.aeron.driver.MediaDriver;
import io.aeron.driver.ThreadingMode;
import io.aeron.exceptions.AeronException;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.config.DriverMode;
import io.cairn.engine.config.IdleKind;
import io.cairn.engine.net.Endpoints;
import io.cairn.engine.net.auth.Gate;
import io.cairn.wal.io.Fallbacks;
import org.agrona.CloseHelper;
import org.agrona.ErrorHandler;
import org.agrona.concurrent.Agent;
import org.agrona.concurrent.AgentInvoker;
import org.agrona.concurrent.AgentTerminationException;
import org.agrona.concurrent.BackoffIdleStrategy;
import org.agrona.concurrent.BusySpinIdleStrategy;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.NanoClock;
import org.agrona.concurrent.SystemNanoClock;
import org.agrona.concurrent.YieldingIdleStrategy;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Owns the Aeron client of a member or Cairn client, and the media driver if it is embedded. Recreates both if either fails while the process keeps
 * running. They can fail in these ways:
 * <ul>
 * <li>A suspension of the process, or a forward step of the clock, exceeds their liveness timeout.
 * <li>A driver thread is terminated, or an external driver stops.
 * <li>The driver's files are deleted, as some systems do when a user logs out. Existing streams keep working, but new ones cannot connect.
 * </ul>
 *
 * <pre>
 *   ONLINE ──client or driver ended, files deleted, subscription refused──► LOST ──links dropped, grace period──► rebuilt ──► ONLINE
 *                                                                             └──too many failed attempts──► exception: the owner stops
 * </pre>
 *
 * <p>The grace period covers this interleaving: the Snapshotter is in the middle of an offer when the Aeron client fails. Closing the client would
 * unmap the buffer that the offer writes to. So links are dropped first, and the client is closed at least {@link #GRACE_NS} later.
 *
 * <p>Owned by the thread that calls {@link #invoke}. Another thread may close the network after that thread has ended.
 */
public final class AeronNetwork implements AeronSource, AutoCloseable {
    private static final int CONTROL_TERM_LENGTH = 1 << 16;
    /** Aeron's minimum size. It holds about 8,000 counters, and a member with the maximum number of clients uses about 3,000. */
    private static final int COUNTERS_LENGTH = 1 << 20;
    private static final long LOOK_NS = TimeUnit.SECONDS.toNanos(1);
    private static final long GRACE_NS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long PAUSE_MAX_NS = TimeUnit.SECONDS.toNanos(5);
    /** A network that stays up this long counts as recovered, which resets the count of rebuild attempts. */
    private static final long HELD_NS = TimeUnit.SECONDS.toNanos(20);
    /** Consecutive rebuild attempts before giving up. With backoff they take about a minute. */
    private static final int TRIES_MAX = 16;
    private static final long DRIVER_SILENCE_MS = 2_500;
    private static final int SPINS = 5;
    private static final int YIELDS = 5;
    private static final long PARK_MIN_NS = 1_000;
    private static final long PARK_MAX_NS = 100_000;
    private static final long LONG_PARK_MAX_NS = 1_000_000;
    /**
     * Liveness timeout between an embedded driver and its client. They share a process, so a shorter timeout would only fire after the process was
     * paused (debugger, suspended machine, SIGSTOP), and would needlessly drop all links.
     */
    private static final long EMBEDDED_TIMEOUT_NS = TimeUnit.HOURS.toNanos(1);

    private final DriverMode mode;
    private final IdleKind idle;
    private final Supplier<Path> place;
    private final ErrorHandler errorHandler;
    private final NanoClock clock;
    private final Gate gate;
    /** Lets the owner sleep on the driver's sockets. Null unless the driver runs in invoker mode. */
    private final SocketWatch watch;
    private final PathFaults pathFaults;
    /** The sockets of the current driver, or null if the driver is external. */
    private DriverSockets sockets;
    /** Null unless the current driver runs in invoker mode. */
    private DatagramBurst burst;
    /** The first of a member's ports, known before any is opened; 0 on a client. */
    private int basePort;
    private int mtuLength;
    private Path directory;
    /** The driver's CnC file. If it disappears, the driver's directory has been deleted. */
    private File sign;
    /** Volatile because the owner writes the driver and the client, and another thread may close them. */
    private volatile MediaDriver driver;
    private volatile Aeron aeron;
    /** The last error reported by the Aeron client, which may have closed itself as a result. Any thread may write it. */
    private volatile Throwable complaint;
    private boolean online;
    private boolean letGo;
    private boolean signMissed;
    private long lookedNs;
    private long builtNs;
    private long notBeforeNs;
    private int tries;
    private String reason = "";

    /** Creates the network without starting it. See {@link #open} for the parameters. */
    AeronNetwork(
        final DriverMode mode,
        final IdleKind idle,
        final Supplier<Path> place,
        final Gate gate,
        final ErrorHandler errorHandler,
        final NanoClock clock) {
        this.gate = gate;
        this.mode = mode;
        this.idle = idle;
        this.place = place;
        this.errorHandler = errorHandler;
        this.clock = clock;
        pathFaults = new PathFaults(errorHandler);
        watch = mode == DriverMode.INVOKER ? new SocketWatch() : null;
    }

    /**
     * Starts an embedded driver or finds an external one, and connects to it.
     *
     * @param idle the idle strategy of an embedded driver's threads.
     * @param place supplies the driver's directory on every start. An embedded driver deletes its contents.
     * @param gate admission control for an embedded driver's ports.
     * @param errorHandler receives the errors of the driver and the Aeron client.
     */
    public static AeronNetwork open(
        final DriverMode mode, final IdleKind idle, final Supplier<Path> place, final Gate gate, final ErrorHandler errorHandler) {
        final AeronNetwork network = new AeronNetwork(mode, idle, place, gate, errorHandler, SystemNanoClock.INSTANCE);
        network.build();
        return network;
    }

    /** Starts the driver if it is embedded, and connects the client. Closes both again on failure. */
    void build() {
        directory = place.get();
        if (mode != DriverMode.EXTERNAL) {
            DriverDirectory.requireOnlyDriverFiles(directory);
        }
        try {
            driver = mode == DriverMode.EXTERNAL ? null : launchOrLeaveNothing();
            burst = mode == DriverMode.INVOKER ? new DatagramBurst(driver.sharedAgentInvoker().agent()) : null;
            aeron = connect();
        } catch (final RuntimeException ex) {
            dismantle();
            throw ex;
        }
        sign = directory.resolve(CncFileDescriptor.CNC_FILE).toFile();
        signMissed = false;
        complaint = null;
        builtNs = clock.nanoTime();
        lookedNs = builtNs;
        online = true;
    }

    private Aeron connect() {
        final Aeron.Context context = new Aeron.Context()
            .aeronDirectoryName(directory.toString())
            .useConductorAgentInvoker(true)
            .errorHandler(this::onError);
        if (mode != DriverMode.EXTERNAL) {
            context.driverTimeoutMs(TimeUnit.NANOSECONDS.toMillis(EMBEDDED_TIMEOUT_NS));
        }
        if (mode == DriverMode.INVOKER) {
            context.driverAgentInvoker(driver.sharedAgentInvoker());
        }
        return Aeron.connect(context);
    }

    /** The Aeron client reports an error before it closes itself, but not every error is fatal, so {@link #examine} checks afterwards. */
    private void onError(final Throwable error) {
        complaint = error;
        errorHandler.onError(error);
    }

    @Override
    public Gate gate() {
        return gate;
    }

    @Override
    public boolean sharesSockets() {
        return sockets != null && sockets.canShare();
    }

    @Override
    public PendingSetups pendingSetups() {
        return sockets == null ? null : sockets.pendingSetups();
    }

    @Override
    public PathFaults pathFaults() {
        return pathFaults;
    }

    @Override
    public Sleeper sleeper() {
        return watch;
    }

    @Override
    public Aeron current() {
        return online ? aeron : null;
    }

    /**
     * {@inheritDoc}
     *
     * <p>Clears the thread's interrupt status during the call and restores it afterwards. In invoker mode the thread belongs to the application, and
     * Aeron would treat an interrupt as a request to shut down.
     */
    @Override
    public int invoke(final int driverTurns) {
        final boolean interrupted = Thread.interrupted();
        try {
            return online ? run(driverTurns) : renew();
        } finally {
            keepInterrupt(interrupted);
        }
    }

    @Override
    public Subscription subscribe(final String channel, final int streamId) {
        final boolean interrupted = Thread.interrupted();
        try {
            return aeron.addSubscription(channel, streamId);
        } catch (final AeronException ex) {
            lose(ex);
            throw ex;
        } finally {
            keepInterrupt(interrupted);
        }
    }

    private static void keepInterrupt(final boolean interrupted) {
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** Runs the driver before the client, so that after a long pause the client sees a fresh driver heartbeat. */
    private int run(final int driverTurns) {
        int work = 0;
        if (mode == DriverMode.INVOKER) {
            final AgentInvoker invoker = driver.sharedAgentInvoker();
            for (int i = 0, turn = 1; i < driverTurns && turn > 0; i++) {
                turn = turn(invoker, invoker.agent(), driver.context().errorHandler());
                if (i == 0 && turn >= DatagramBurst.FULL_BYTES && online) {
                    work += turn(invoker, burst, driver.context().errorHandler());
                }
                work += turn;
            }
        }
        if (online) {
            work += turn(aeron.conductorAgentInvoker(), aeron.conductorAgentInvoker().agent(), aeron.context().errorHandler());
        }
        if (online && complaint != null) {
            examine();
        }
        final long nowNs = clock.nanoTime();
        if (online && nowNs - lookedNs > LOOK_NS) {
            lookedNs = nowNs;
            look();
        }
        return work;
    }

    /** Runs one duty cycle of the agent. Bypasses {@code AgentInvoker.invoke}, which would close the agent for good on an interrupt. */
    private int turn(final AgentInvoker invoker, final Agent agent, final ErrorHandler handler) {
        if (!invoker.isRunning()) {
            lose(new AeronException("it was closed"));
            return 0;
        }
        try {
            return agent.doWork();
        } catch (final AgentTerminationException ex) {
            lose(complaint == null ? ex : complaint);
        } catch (final Exception ex) {
            handler.onError(ex);
        }
        return 0;
    }

    /** Checks whether the Aeron client survived its last error: {@code hasActiveCommands} throws if the client is closed. */
    private void examine() {
        final Throwable last = complaint;
        complaint = null;
        try {
            aeron.hasActiveCommands();
        } catch (final AeronException ex) {
            lose(last);
        }
    }

    private void look() {
        // File.length() does not allocate, and returns 0 for a missing file.
        if (sign.length() != 0 || signMissed) {
            return;
        }
        signMissed = true;
        final AeronException gone = new AeronException("its files in " + directory + " were removed");
        if (mode == DriverMode.EXTERNAL) {
            errorHandler.onError(new AeronException("the media driver must be started anew: " + gone.getMessage(), gone));
        } else {
            lose(gone);
        }
    }

    private void lose(final Throwable why) {
        if (online) {
            online = false;
            letGo = false;
            tries = clock.nanoTime() - builtNs > HELD_NS ? 0 : tries;
            reason = Objects.toString(why.getMessage(), why.getClass().getSimpleName());
            errorHandler.onError(new AeronException("the network is built anew, since the media driver or its client ended: " + reason, why));
        }
    }

    private int renew() {
        final long nowNs = clock.nanoTime();
        if (!letGo) {
            // In this cycle, all users see that there is no client and drop their links. The grace period starts now.
            letGo = true;
            notBeforeNs = nowNs + Math.min(PAUSE_MAX_NS, GRACE_NS << tries);
            return 0;
        }
        if (nowNs - notBeforeNs < 0) {
            return 0;
        }
        dismantle();
        if (mode == DriverMode.EXTERNAL && !isDriverThere()) {
            notBeforeNs = nowNs + GRACE_NS;
            return 0;
        }
        if (tries == TRIES_MAX) {
            // Reset the count, in case the owner catches the exception and keeps invoking.
            tries = 0;
            throw new EngineException("the network could not be built anew in " + TRIES_MAX + " tries: " + reason.lines().findFirst().orElse(""));
        }
        tries++;
        try {
            build();
        } catch (final RuntimeException ex) {
            letGo = false;
            reason = Objects.toString(ex.getMessage(), ex.getClass().getSimpleName());
            errorHandler.onError(ex);
        }
        return 1;
    }

    private void dismantle() {
        CloseHelper.quietCloseAll(aeron, driver);
        aeron = null;
        driver = null;
        burst = null;
    }

    private boolean isDriverThere() {
        try {
            return CommonContext.isDriverActive(directory.toFile(), DRIVER_SILENCE_MS, said -> { });
        } catch (final RuntimeException ex) {
            // The CnC file is still being created, or belongs to an incompatible driver version.
            return false;
        }
    }

    /** Launches the embedded driver. If that fails, deletes the directory that was created for it, provided that it is empty. */
    private MediaDriver launchOrLeaveNothing() {
        try {
            return launch();
        } catch (final RuntimeException ex) {
            try {
                Files.deleteIfExists(directory);
            } catch (final IOException suppressed) {
                ex.addSuppressed(suppressed);
            }
            throw ex;
        }
    }

    /**
     * Returns idle strategies that park early. Each duty cycle of a driver polls every socket, which takes tens of microseconds. On shared cores,
     * many empty cycles cost the engine's agents as much time as they save in wake-ups.
     */
    private static IdleStrategy idleStrategy(final IdleKind kind) {
        return switch (kind) {
            case BUSY_SPIN -> BusySpinIdleStrategy.INSTANCE;
            case YIELD -> YieldingIdleStrategy.INSTANCE;
            case BACKOFF -> new BackoffIdleStrategy(SPINS, YIELDS, PARK_MIN_NS, PARK_MAX_NS);
            case PARK -> new BackoffIdleStrategy(0, 0, PARK_MAX_NS, LONG_PARK_MAX_NS);
        };
    }

    private MediaDriver launch() {
        final MediaDriver.Context context = new MediaDriver.Context()
            .aeronDirectoryName(directory.toString())
            .threadingMode(switch (mode) {
                case INVOKER -> ThreadingMode.INVOKER;
                case SHARED -> ThreadingMode.SHARED;
                default -> ThreadingMode.DEDICATED;
            })
            .sharedIdleStrategy(idleStrategy(idle))
            .conductorIdleStrategy(idleStrategy(idle))
            .senderIdleStrategy(idleStrategy(idle))
            .receiverIdleStrategy(idleStrategy(idle))
            .asyncExecutorEnabled(false)
            .counterValuesBufferLength(COUNTERS_LENGTH)
            .clientLivenessTimeoutNs(EMBEDDED_TIMEOUT_NS)
            .publicationUnblockTimeoutNs(2 * EMBEDDED_TIMEOUT_NS)
            .errorHandler(errorHandler)
            .warnIfDirectoryExists(false)
            .dirDeleteOnStart(true)
            .dirDeleteOnShutdown(true);
        sockets = new DriverSockets(context, gate, watch, pathFaults, SocketBuffers.granted());
        sockets.onMember(basePort, mtuLength);
        AllocatedLogs.install(context);
        return MediaDriver.launch(context);
    }

    /**
     * Creates a member's channel configuration, for a transport that must be closed before this network.
     *
     * @param ipc true if all members share this driver and communicate over shared memory.
     * @param logTermLength the term buffer length of the log stream, in bytes.
     * @param mtuLength the maximum datagram length in bytes, or {@link Datagrams#BY_NETWORK}.
     * @param selfEndpoint the HOST:PORT that the member listens on, whose host is already resolved; null over shared memory.
     */
    public TransportChannels memberChannels(
        final int selfId,
        final boolean ipc,
        final int logTermLength,
        final int mtuLength,
        final String selfEndpoint,
        final HostAddresses addresses) {
        final TransportChannels channels = new TransportChannels(addresses, ipc, CONTROL_TERM_LENGTH, logTermLength, mtuLength);
        channels.endpoint(selfId, selfEndpoint);
        basePort = selfEndpoint == null ? 0 : Endpoints.port(selfEndpoint);
        this.mtuLength = mtuLength;
        if (sockets != null) {
            sockets.onMember(basePort, mtuLength);
            reportLimitedBuffers();
        }
        return channels;
    }

    /** Warns if the operating system caps the socket buffers. Only members warn, because a client is rarely limited by its window. */
    private static void reportLimitedBuffers() {
        final SocketBuffers buffers = SocketBuffers.granted();
        if (buffers.isLimited()) {
            Fallbacks.report("socket-buffers", "the operating system limits UDP socket buffers to " + buffers +
                ", which slows replication over long round trips; run " + buffers.remedy() + " on the host");
        }
    }

    @Override
    public void close() {
        final boolean interrupted = Thread.interrupted();
        try {
            CloseHelper.closeAll(aeron, driver, watch);
        } finally {
            keepInterrupt(interrupted);
        }
    }
}
