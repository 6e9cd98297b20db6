package io.cairn.engine.net.driver;

import io.aeron.Aeron;
import io.aeron.CncFileDescriptor;
import io.aeron.CommonContext;
import io.aeron.ExclusivePublication;
import io.aeron.Subscription;
import io.aeron.driver.MediaDriver;
import io.aeron.driver.ThreadingMode;
import io.aeron.exceptions.AeronException;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.config.DriverMode;
import io.cairn.engine.config.IdleKind;
import io.cairn.engine.net.Endpoints;
import io.cairn.engine.net.auth.AdmissionControl;
import io.cairn.threads.Threads;
import io.cairn.wal.io.system.Fallbacks;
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
    private static final long CHECK_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);
    private static final long GRACE_NS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long PAUSE_MAX_NS = TimeUnit.SECONDS.toNanos(5);
    /** A network that stays up this long counts as recovered, which resets the count of rebuild attempts. */
    private static final long STABLE_NS = TimeUnit.SECONDS.toNanos(20);
    /** Consecutive rebuild attempts before giving up. With backoff they take about a minute. */
    private static final int BACKOFF_DOUBLINGS_MAX = 16;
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
    private final Supplier<Path> directorySupplier;
    private final ErrorHandler errorHandler;
    private final NanoClock clock;
    private final AdmissionControl admission;
    /** Lets the owner sleep on the driver's sockets. Null unless the driver runs in invoker mode. */
    private final SocketSelector socketSelector;
    private final PathFaults pathFaults;
    /** The sockets of the current driver, or null if the driver is external. */
    private DriverSockets sockets;
    /** Null unless the current driver runs in invoker mode. */
    private DriverCycle cycle;
    /** The first of a member's ports, known before any is opened; 0 on a client. */
    private int basePort;
    private int mtuLength;
    private Path directory;
    /** The driver's CnC file. If it disappears, the driver's directory has been deleted. */
    private File cncFile;
    /** Volatile because the owner writes the driver and the client, and another thread may close them. */
    private volatile MediaDriver driver;
    private volatile Aeron aeron;
    /** The last error reported by the Aeron client, which may have closed itself as a result. Any thread may write it. */
    private volatile Throwable clientError;
    private boolean preallocates;
    /** The driver's conductor reads it. */
    private volatile boolean defersAllocation;
    private boolean isOnline;
    private boolean areLinksDropped;
    private boolean isCncFileMissing;
    private long checkedNs;
    private long startedNs;
    private long notBeforeNs;
    private int restartAttempts;
    private String offlineReason = "";

    /** Creates the network without starting it. See {@link #open} for the parameters. */
    AeronNetwork(
        final DriverMode mode,
        final IdleKind idle,
        final Supplier<Path> directorySupplier,
        final AdmissionControl admission,
        final ErrorHandler errorHandler,
        final NanoClock clock) {
        this.admission = admission;
        this.mode = mode;
        this.idle = idle;
        this.directorySupplier = directorySupplier;
        this.errorHandler = errorHandler;
        this.clock = clock;
        pathFaults = new PathFaults(errorHandler);
        socketSelector = mode == DriverMode.INVOKER ? new SocketSelector() : null;
    }

    /**
     * Starts an embedded driver or finds an external one, and connects to it.
     *
     * @param idle the idle strategy of an embedded driver's threads.
     * @param directorySupplier supplies the driver's directory on every start. An embedded driver deletes its contents.
     * @param admission admission control for an embedded driver's ports.
     * @param errorHandler receives the errors of the driver and the Aeron client.
     */
    public static AeronNetwork open(
        final DriverMode mode, final IdleKind idle, final Supplier<Path> directorySupplier, final AdmissionControl admission,
        final ErrorHandler errorHandler) {
        final AeronNetwork network = new AeronNetwork(mode, idle, directorySupplier, admission, errorHandler, SystemNanoClock.INSTANCE);
        network.start();
        return network;
    }

    /** Starts the driver if it is embedded, and connects the client. Closes both again on failure. */
    void start() {
        directory = directorySupplier.get();
        if (mode != DriverMode.EXTERNAL) {
            DriverDirectory.requireOnlyDriverFiles(directory);
        }
        try {
            driver = mode == DriverMode.EXTERNAL ? null : launchOrCleanUp();
            cycle = mode == DriverMode.INVOKER ? DriverCycle.of(driver.sharedAgentInvoker().agent(), clock) : null;
            aeron = connect();
        } catch (final Exception ex) {
            // Aeron throws checked exceptions without declaring them.
            closeClientAndDriver();
            throwIfInterrupted(ex);
            throw ex;
        }
        cncFile = directory.resolve(CncFileDescriptor.CNC_FILE).toFile();
        isCncFileMissing = false;
        clientError = null;
        startedNs = clock.nanoTime();
        checkedNs = startedNs;
        isOnline = true;
    }

    /** Names an interrupt as the cause of a failed start. It closes Aeron's files and sockets, which Aeron reports as their fault. */
    public static void throwIfInterrupted(final Exception failure) {
        if (Thread.currentThread().isInterrupted()) {
            throw new EngineException("the thread was interrupted while it opened the network", failure);
        }
    }

    private Aeron connect() {
        final Aeron.Context context = (mode == DriverMode.EXTERNAL ? new Aeron.Context() : AeronDefaults.client())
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

    /** The Aeron client reports an error before it closes itself, but not every error is fatal, so {@link #checkClientOpen} checks afterwards. */
    private void onError(final Throwable error) {
        clientError = error;
        errorHandler.onError(error);
    }

    @Override
    public AdmissionControl admission() {
        return admission;
    }

    /** Makes new publications take their memory only in {@link #allocate}, which the caller must then call for each. */
    public void deferAllocation() {
        defersAllocation = true;
    }

    @Override
    public void allocate(final ExclusivePublication publication) {
        if (preallocates && defersAllocation) {
            AllocatedLogs.complete(directory, publication);
        }
    }

    @Override
    public boolean sharesSockets() {
        return sockets != null && sockets.canShare();
    }

    @Override
    public RequestStreams requestStreams() {
        return sockets == null ? null : sockets.requestStreams();
    }

    @Override
    public HeldImages heldImages() {
        return sockets == null ? null : sockets.heldImages();
    }

    @Override
    public long clientPortPasses() {
        return sockets == null ? -1 : sockets.clientPortPasses();
    }

    @Override
    public PathFaults pathFaults() {
        return pathFaults;
    }

    @Override
    public Sleeper sleeper() {
        return socketSelector;
    }

    @Override
    public Aeron current() {
        return isOnline ? aeron : null;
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
            return isOnline ? run(driverTurns) : restart();
        } finally {
            Threads.keepInterrupt(interrupted);
        }
    }

    @Override
    public Subscription subscribe(final String channel, final int streamId) {
        final boolean interrupted = Thread.interrupted();
        try {
            return aeron.addSubscription(channel, streamId);
        } catch (final AeronException ex) {
            goOffline(ex);
            throw ex;
        } finally {
            Threads.keepInterrupt(interrupted);
        }
    }

    /** Runs the driver before the client, so that after a long pause the client sees a fresh driver heartbeat. */
    private int run(final int driverTurns) {
        int work = 0;
        if (mode == DriverMode.INVOKER) {
            final AgentInvoker invoker = driver.sharedAgentInvoker();
            for (int i = 0; i < driverTurns && isOnline && (i == 0 || cycle.hasMore()); i++) {
                work += runDutyCycle(invoker, cycle, driver.context().errorHandler());
            }
        }
        if (isOnline) {
            work += runDutyCycle(aeron.conductorAgentInvoker(), aeron.conductorAgentInvoker().agent(), aeron.context().errorHandler());
        }
        if (isOnline && clientError != null) {
            checkClientOpen();
        }
        final long nowNs = clock.nanoTime();
        if (isOnline && nowNs - checkedNs > CHECK_INTERVAL_NS) {
            checkedNs = nowNs;
            checkCncFile();
        }
        return work;
    }

    /** Runs one duty cycle of the agent. Bypasses {@code AgentInvoker.invoke}, which would close the agent for good on an interrupt. */
    private int runDutyCycle(final AgentInvoker invoker, final Agent agent, final ErrorHandler handler) {
        if (!invoker.isRunning()) {
            goOffline(new AeronException("it was closed"));
            return 0;
        }
        try {
            return agent.doWork();
        } catch (final AgentTerminationException ex) {
            goOffline(clientError == null ? ex : clientError);
        } catch (final Exception ex) {
            handler.onError(ex);
        }
        return 0;
    }

    /** Checks whether the Aeron client survived its last error: {@code hasActiveCommands} throws if the client is closed. */
    private void checkClientOpen() {
        final Throwable last = clientError;
        clientError = null;
        try {
            aeron.hasActiveCommands();
        } catch (final AeronException ex) {
            goOffline(last);
        }
    }

    private void checkCncFile() {
        // File.length() does not allocate, and returns 0 for a missing file.
        if (cncFile.length() != 0 || isCncFileMissing) {
            return;
        }
        isCncFileMissing = true;
        final AeronException gone = new AeronException("its files in " + directory + " were removed");
        if (mode == DriverMode.EXTERNAL) {
            errorHandler.onError(new AeronException("the media driver must be started anew: " + gone.getMessage(), gone));
        } else {
            goOffline(gone);
        }
    }

    private void goOffline(final Throwable why) {
        if (isOnline) {
            isOnline = false;
            areLinksDropped = false;
            restartAttempts = clock.nanoTime() - startedNs > STABLE_NS ? 0 : restartAttempts;
            offlineReason = Objects.toString(why.getMessage(), why.getClass().getSimpleName());
            errorHandler.onError(new AeronException("the network is built anew, since the media driver or its client ended: " + offlineReason, why));
        }
    }

    private int restart() {
        final long nowNs = clock.nanoTime();
        if (!areLinksDropped) {
            // In this cycle, all users see that there is no client and drop their links. The grace period starts now.
            areLinksDropped = true;
            notBeforeNs = nowNs + Math.min(PAUSE_MAX_NS, GRACE_NS << restartAttempts);
            return 0;
        }
        if (nowNs - notBeforeNs < 0) {
            return 0;
        }
        closeClientAndDriver();
        if (mode == DriverMode.EXTERNAL && !isDriverActive()) {
            notBeforeNs = nowNs + GRACE_NS;
            return 0;
        }
        if (restartAttempts == BACKOFF_DOUBLINGS_MAX) {
            // Reset the count, in case the owner catches the exception and keeps invoking.
            restartAttempts = 0;
            throw new EngineException(
                "the network could not be built anew in " + BACKOFF_DOUBLINGS_MAX + " tries: " + offlineReason.lines().findFirst().orElse(""));
        }
        restartAttempts++;
        try {
            start();
        } catch (final RuntimeException ex) {
            areLinksDropped = false;
            offlineReason = Objects.toString(ex.getMessage(), ex.getClass().getSimpleName());
            errorHandler.onError(ex);
        }
        return 1;
    }

    private void closeClientAndDriver() {
        final boolean interrupted = Thread.interrupted();
        CloseHelper.quietCloseAll(aeron, driver);
        Threads.keepInterrupt(interrupted);
        aeron = null;
        driver = null;
        cycle = null;
    }

    private boolean isDriverActive() {
        try {
            return CommonContext.isDriverActive(directory.toFile(), DRIVER_SILENCE_MS, said -> { });
        } catch (final RuntimeException ex) {
            // The CnC file is still being created, or belongs to an incompatible driver version.
            return false;
        }
    }

    /** Launches the embedded driver. If that fails, deletes the directory that was created for it, provided that it is empty. */
    private MediaDriver launchOrCleanUp() {
        try {
            return launch();
        } catch (final Exception ex) {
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
        final MediaDriver.Context context = AeronDefaults.driver()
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
            .nanoClock(new DriverClock(clock))
            .asyncExecutorEnabled(false)
            .counterValuesBufferLength(COUNTERS_LENGTH)
            .clientLivenessTimeoutNs(EMBEDDED_TIMEOUT_NS)
            .publicationUnblockTimeoutNs(2 * EMBEDDED_TIMEOUT_NS)
            .errorHandler(errorHandler)
            .warnIfDirectoryExists(false)
            .dirDeleteOnStart(true)
            .dirDeleteOnShutdown(true);
        sockets = new DriverSockets(context, admission, socketSelector, pathFaults, SocketBuffers.granted());
        sockets.onMember(basePort, mtuLength);
        preallocates = AllocatedLogs.install(context, () -> defersAllocation);
        PrivateDirectory.install(context);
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
            CloseHelper.closeAll(aeron, driver, socketSelector);
        } finally {
            Threads.keepInterrupt(interrupted);
        }
    }
}
