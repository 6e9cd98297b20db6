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
 * The way of a member or a client to the network: the media driver, where it is embedded, and a client whose conductor its owner invokes. Either may
 * come to its end while the process lives on. It was suspended for longer than they wait for each other, or the clock was set forward by that much;
 * a thread of the driver was ended; an outside driver stopped; its files were removed below it (a system may do so when a user logs out), after which
 * what was linked goes on and nothing new ever is. All of that is treated alike: the client is gone, and a new one of a new driver takes its place.
 *
 * <pre>
 *   ONLINE ──client or driver ended, files gone, not let listen──► LOST ──everybody let go of it, a moment later──► built anew ──► ONLINE
 *                                                                    └──not possible, again and again──► an exception: the owner ends
 * </pre>
 *
 * <p>Interleaving that the moment is for: the Snapshotter is in the middle of an offer when the client ends. Closing the client unmaps what the offer
 * writes to. So links are let go first, in the cycle that finds the end, and the client is closed {@link #GRACE_NS} later.
 *
 * <p>Owner: the thread that invokes; another may close it after that one has ended.
 */
public final class AeronNetwork implements AeronSource, AutoCloseable {
    private static final int CONTROL_TERM_LENGTH = 1 << 16;
    /** The least that Aeron takes: eight thousand counters, where a member with all of its clients has three thousand. */
    private static final int COUNTERS_LENGTH = 1 << 20;
    private static final long LOOK_NS = TimeUnit.SECONDS.toNanos(1);
    private static final long GRACE_NS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long PAUSE_MAX_NS = TimeUnit.SECONDS.toNanos(5);
    /** What was built is taken for whole when it has held for so long. */
    private static final long HELD_NS = TimeUnit.SECONDS.toNanos(20);
    /** In a row, with pauses between them: about a minute. */
    private static final int TRIES_MAX = 16;
    private static final long DRIVER_SILENCE_MS = 2_500;
    private static final int SPINS = 5;
    private static final int YIELDS = 5;
    private static final long PARK_MIN_NS = 1_000;
    private static final long PARK_MAX_NS = 100_000;
    private static final long LONG_PARK_MAX_NS = 1_000_000;
    /**
     * For how long a driver inside this process and its client may not hear of each other. They live and die together, so all that a shorter bound
     * would find is a process that was stopped (a debugger, a suspended machine, SIGSTOP) and goes on: that costs all links, and usually in vain.
     */
    private static final long EMBEDDED_TIMEOUT_NS = TimeUnit.HOURS.toNanos(1);

    private final DriverMode mode;
    private final IdleKind idle;
    private final Supplier<Path> place;
    private final ErrorHandler errorHandler;
    private final NanoClock clock;
    private final Gate gate;
    /** Null where the driver has threads. */
    private final SocketWatch watch;
    private final PathFaults pathFaults;
    /** Of the current driver; null for an external one. */
    private DriverSockets sockets;
    /** Null unless the current driver is an invoked one. */
    private DatagramBurst burst;
    /** The first of a member's ports, known before any is opened; 0 on a client. */
    private int basePort;
    private int mtuLength;
    private Path directory;
    /** Always there while the driver is whole. */
    private File sign;
    /** Written by the owner; the one that closes reads them. */
    private volatile MediaDriver driver;
    private volatile Aeron aeron;
    /** What Aeron's client complained of last: it may have ended itself. Any thread. */
    private volatile Throwable complaint;
    private boolean online;
    private boolean letGo;
    private boolean signMissed;
    private long lookedNs;
    private long builtNs;
    private long notBeforeNs;
    private int tries;
    private String reason = "";

    /**
     * Nothing is started yet.
     *
     * @param mode         who runs the driver.
     * @param idle         what the threads of an embedded driver do when there is nothing to do.
     * @param place        the driver's directory, asked for whenever an embedded one is started; what is in it goes.
     * @param gate         before an embedded driver.
     * @param errorHandler told of what goes wrong in the driver and the client.
     * @param clock        monotonic.
     */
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
     * Start or find the driver, and connect.
     *
     * @param mode         who runs it.
     * @param idle         what the threads of an embedded driver do when there is nothing to do.
     * @param place        the driver's directory, asked for whenever an embedded one is started; what is in it goes.
     * @param gate         before an embedded driver.
     * @param errorHandler told of what goes wrong in the driver and the client.
     * @return the network.
     */
    public static AeronNetwork open(
        final DriverMode mode, final IdleKind idle, final Supplier<Path> place, final Gate gate, final ErrorHandler errorHandler) {
        final AeronNetwork network = new AeronNetwork(mode, idle, place, gate, errorHandler, SystemNanoClock.INSTANCE);
        network.build();
        return network;
    }

    /** Leaves nothing behind where it does not succeed. */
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

    /** Aeron's client says so before it ends itself, but it says other things as well. */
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
     * <p>An interrupt of the calling thread, which in invoker mode is the application's, is none of the network's business: it is kept from it and
     * given back. Aeron would take it for the wish to end.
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

    /** The driver first: after a long pause it is to be alive when the client looks. */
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

    /** As the invoker does it, but that it stops for good where an interrupt comes in the middle of a turn. */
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

    /** Only a client that lives tells whether commands are under way. */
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
        // Nothing is allocated by asking for the length, which is 0 where there is no file.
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
            // This is the first cycle in which everybody finds no client.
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
            // Who goes on all the same begins anew.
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
            // A file that is only just being made, or of a driver of another version.
            return false;
        }
    }

    /** A driver that cannot start leaves the directory that was made for it: it goes, as long as nothing is in it. */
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
     * Every duty cycle of a driver asks each of its sockets, which takes tens of microseconds of a core: where threads share cores, many empty
     * ones in a row take from the agents what they save in wake-ups.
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
     * The channels of one member over this network.
     *
     * @param selfId        the member.
     * @param ipc           true where all members are inside this driver.
     * @param logTermLength bytes of a term buffer of the log stream.
     * @param mtuLength     bytes of a datagram, or {@link Datagrams#BY_NETWORK}.
     * @param selfEndpoint  HOST:PORT that the member listens on, whose address is known; null where all is shared memory.
     * @param addresses     where hosts are.
     * @return the channels, for a transport that is closed before this network.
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

    /** Only members report it: the window of a client is rarely the limit. */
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
