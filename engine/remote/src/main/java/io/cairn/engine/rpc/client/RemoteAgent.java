package io.cairn.engine.rpc.client;

import io.aeron.Aeron;
import io.aeron.logbuffer.FrameDescriptor;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.LeaderListener;
import io.cairn.engine.client.ReadFrom;
import io.cairn.engine.config.DriverMode;
import io.cairn.engine.config.IdleKind;
import io.cairn.engine.embedded.ClientLink;
import io.cairn.engine.net.auth.AdmissionControl;
import io.cairn.engine.net.driver.AeronNetwork;
import io.cairn.engine.net.driver.TransportChannels;
import io.cairn.engine.node.changes.Changes;
import io.cairn.engine.pipeline.signal.Wakeup;
import io.cairn.engine.pipeline.signal.WakeupIdleStrategy;
import io.cairn.engine.rpc.protocol.ChangesRequest;
import io.cairn.engine.rpc.protocol.ClientCodec;
import io.cairn.engine.rpc.protocol.ClientMessage;
import io.cairn.engine.rpc.protocol.CloseReason;
import io.cairn.engine.rpc.protocol.KeyFilter;
import io.cairn.engine.rpc.protocol.VersionRequest;
import io.cairn.engine.versions.Version;
import io.cairn.threads.Threads;
import org.agrona.CloseHelper;
import org.agrona.ErrorHandler;
import org.agrona.concurrent.Agent;
import org.agrona.concurrent.BackoffIdleStrategy;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.NanoClock;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Runs all of a client's networking on one thread: the embedded media driver if there is one, the Aeron client's conductor, and the links. That
 * network thread is the one that calls {@link #doWork()}, and it owns the links and tasks. Other threads submit work through a queue.
 */
public final class RemoteAgent implements Agent {
    /** The ending of the error text for a member that did not respond. */
    public static final String NO_RESPONSE_TEXT = "does not answer";

    /** Driver duty cycles per call. Each cycle sends a limited number of datagrams, and runs few commands. */
    private static final int DRIVER_CYCLES_MAX = 4;
    /** More than the credit of an ordinary request allows. */
    private static final int PUSHED_REPLIES_MAX = 2_048;
    /** The driver counts bytes as its work, and the heartbeats of one cycle take fewer than this. */
    private static final int HEARTBEAT_WORK_MAX = 512;
    private static final long PARK_MAX_NS = TimeUnit.MILLISECONDS.toNanos(20);

    private final RemoteSettings settings;
    private final RemoteSettings shortTermSettings;
    private final ErrorHandler errorHandler;
    private final NanoClock clock;
    private final ClientCodec codec = new ClientCodec();
    private final KnownTables tables = new KnownTables();
    private final ClusterView view;
    private final RefusedTargets refusals;
    private final Queue<Runnable> commands = new ConcurrentLinkedQueue<>();
    private final List<RemoteLink> links = new ArrayList<>();
    private final List<ClientTask> tasks = new ArrayList<>();
    private final AeronNetwork network;
    private final ConnectionPool pool;
    private final Standbys standbys;
    private final ClusterSurvey survey;
    private final SharedChannels channels;
    private final Watches watches;
    private final Wakeup wakeup;
    private Aeron aeron;
    private RemoteLink storesLink;
    /** When there was last more to do than heartbeats, which start no short timer. An idle client gets about sixty of those a second. */
    private long lastWorkNs;
    private volatile String refusal;
    private volatile long historyId;
    private volatile boolean closed;
    /** The thread that has run the last duty cycle. */
    private volatile Thread networkThread;

    /**
     * Starts or finds the media driver, and starts the TLS service if there is one.
     *
     * @param driverDirectory supplies the driver's directory, again on every restart of an embedded driver.
     * @param errorHandler receives the errors of the driver and the Aeron client.
     */
    public RemoteAgent(
        final RemoteSettings settings,
        final DriverMode driverMode,
        final Supplier<Path> driverDirectory,
        final ErrorHandler errorHandler,
        final NanoClock clock) {
        this.settings = settings;
        // With TLS, the term length only limits the length of a message.
        shortTermSettings =
            settings.tls() == null ? settings.withTermLength(Math.min(settings.termLength(), TransportChannels.CLIENT_TERM_LENGTH)) : settings;
        this.errorHandler = errorHandler;
        this.clock = clock;
        view = new ClusterView(settings);
        refusals = new RefusedTargets(settings.tls());
        network = AeronNetwork.open(driverMode, IdleKind.BACKOFF, driverDirectory, AdmissionControl.ofClient(settings.authenticator()), errorHandler);
        network.deferAllocation();
        aeron = network.current();
        lastWorkNs = clock.nanoTime();
        pool = new ConnectionPool(this::newConnection, view);
        standbys = new Standbys(this, view, lastWorkNs);
        survey = new ClusterSurvey(this, view, lastWorkNs);
        channels = new SharedChannels(this);
        watches = new Watches(new WatchChannels(this), settings.timeoutNs(), Watches.BUFFER_BYTES_MAX);
        wakeup = new Wakeup(network.sleeper() != null, network.sleeper());
        if (settings.tls() != null) {
            settings.tls().start();
        }
    }

    /**
     * Creates an idle strategy for the thread that runs this agent. With an embedded driver, the thread sleeps until a datagram or a request arrives.
     * Timers do not wake it, so it sleeps no longer than it has already been idle. An external driver cannot wake the thread, and is polled.
     */
    public IdleStrategy newIdleStrategy() {
        return network.sleeper() == null ? new BackoffIdleStrategy(200, 100, 1_000, 50_000) :
            new WakeupIdleStrategy(wakeup, IdleKind.PARK, () -> Math.min(PARK_MAX_NS, clock.nanoTime() - lastWorkNs));
    }

    /** Wakes the network thread because there is work. Any thread may call this. */
    void signal() {
        wakeup.signal();
    }

    /** Returns true if the calling thread has run the last duty cycle, as in invoker mode. Nobody would wake it from a park. */
    boolean isRunByCaller() {
        return networkThread == Thread.currentThread();
    }

    private void submit(final Runnable command) {
        commands.add(command);
        signal();
    }

    /**
     * Runs one duty cycle, and another after each pushed reply. The thread may be the application's, so its interrupt status is cleared and then
     * restored; an interrupt would close Aeron's files.
     */
    @Override
    public int doWork() {
        if (closed) {
            return 0;
        }
        if (networkThread != Thread.currentThread()) {
            networkThread = Thread.currentThread();
        }
        final boolean interrupted = Thread.interrupted();
        try {
            return runDutyCycles();
        } finally {
            Threads.keepInterrupt(interrupted);
        }
    }

    /** Members push at their own pace. An application that calls seldom must take all that has arrived, or its replies would queue behind it. */
    private int runDutyCycles() {
        int work = 0;
        long pushedCount = -1;
        for (int i = 0; i < PUSHED_REPLIES_MAX && pushedCount != watches.pushedCount(); i++) {
            pushedCount = watches.pushedCount();
            work += runDutyCycle();
        }
        return work;
    }

    private int runDutyCycle() {
        final int networkWork = runNetwork();
        int work = 0;
        for (Runnable command = commands.poll(); command != null; command = commands.poll()) {
            command.run();
            work++;
        }
        final long nowNs = clock.nanoTime();
        // Short requests go first, because the stores may fill all the room that a shared connection has gained since the last cycle.
        final int connectionWork = pool.doWork(nowNs);
        work += channels.flush() + survey.doWork(nowNs) + runStandbys(nowNs);
        for (int i = 0; i < links.size(); i++) {
            work += links.get(i).doWork(nowNs);
        }
        for (int i = tasks.size() - 1; i >= 0; i--) {
            work += tasks.get(i).doWork(nowNs);
            if (tasks.get(i).isDone()) {
                tasks.remove(i).close();
            }
        }
        work += watches.doWork(nowNs) + channels.doWork(nowNs) + watches.deliver();
        if (work > 0 || networkWork > HEARTBEAT_WORK_MAX) {
            lastWorkNs = nowNs;
        }
        return work + networkWork + connectionWork;
    }

    /** Returns true if a link other than the given one awaits replies on a shared connection. */
    boolean isSharedConnectionBusy(final RemoteLink except) {
        for (int i = 0; i < links.size(); i++) {
            if (links.get(i) != except && links.get(i).awaitsSharedReplies()) {
                return true;
            }
        }
        return false;
    }

    /** Returns the endpoint of the member that answers the stores' gets, or null while there is none. */
    String storesTarget() {
        return storesLink == null ? null : storesLink.target();
    }

    private int runStandbys(final long nowNs) {
        boolean isWanted = false;
        long serving = 0;
        for (int i = 0; i < links.size(); i++) {
            isWanted |= links.get(i).wantsStandbys();
            serving |= ClusterView.maskOf(links.get(i).memberId());
        }
        return standbys.doWork(isWanted, serving, nowNs);
    }

    /**
     * Runs the driver and the Aeron client, and drops all connections if either has failed. Requests then wait for a new network until they time out.
     */
    private int runNetwork() {
        int work = 0;
        try {
            work = network.invoke(DRIVER_CYCLES_MAX);
        } catch (final EngineException ex) {
            // A member would stop here. A client keeps trying, and its failing requests inform the application.
            errorHandler.onError(ex);
        }
        if (network.current() != aeron) {
            standbys.close();
            survey.onNetworkLost();
            channels.onNetworkLost(clock.nanoTime());
            for (final RemoteLink link : links) {
                link.onNetworkLost();
            }
            for (final ClientTask conversation : tasks) {
                conversation.onNetworkLost();
            }
            pool.close();
            aeron = network.current();
        }
        return work;
    }

    /** Starts a subchannel to a member, on the shared connection or on one of its own. Returns null while there is no network. */
    Subchannel connect(final String target, final int flags, final boolean isShared, final MemberConnection.Listener listener, final long nowNs) {
        if (aeron == null) {
            return null;
        }
        final Subchannel subchannel = new Subchannel(target, flags, listener);
        if (isShared) {
            pool.share(subchannel, nowNs);
        } else {
            pool.connectAlone(subchannel, nowNs);
        }
        // The next cycle sends the OPEN.
        signal();
        return subchannel;
    }

    /** See {@link ConnectionPool#lacksRing}. */
    boolean lacksRing(final String target) {
        return pool.lacksRing(target);
    }

    private MemberConnection newConnection(final String target, final int flags, final long nowNs) {
        if (ClientMessage.isBrief(flags)) {
            final RemoteSettings brief = settings.withTermLength(Math.min(settings.termLength(), TransportChannels.BRIEF_TERM_LENGTH));
            return new MemberConnection(network, brief, codec, view, refusals, target, flags, nowNs);
        }
        return new MemberConnection(network, shortTermSettings, codec, view, refusals, target, flags, nowNs);
    }

    /** Returns how many bytes of entries fit in one message at the full configured term length. */
    int messageBytesMax() {
        return FrameDescriptor.computeMaxMessageLength(settings.termLength()) - ClientCodec.PREFIX_LENGTH;
    }

    SharedChannels channels() {
        return channels;
    }

    NanoClock clock() {
        return clock;
    }

    /** Returns a number that grows while this client hears from a leader. Any thread may call this. */
    public long leaderContactCount() {
        return view.leaderContactCount();
    }

    /** Returns the table ids that this client has given to its application. Any thread may call this. */
    public KnownTables tables() {
        return tables;
    }

    ClusterView view() {
        return view;
    }

    ClusterSurvey survey() {
        return survey;
    }

    /** Starts a survey of all endpoints. Any thread may call this. The result never completes if this agent is closed first. */
    public CompletableFuture<ClusterSurvey.Result> surveyEndpoints(final long timeoutNs) {
        final CompletableFuture<ClusterSurvey.Result> result = new CompletableFuture<>();
        submit(() -> survey.request(result, clock.nanoTime() + timeoutNs));
        return result;
    }

    /** Starts telling the listener when a leader is lost and regained. Any thread may call this. */
    public void monitorLeader(final LeaderListener listener, final boolean isInvoker) {
        submit(survey::enable);
        submit(() -> tasks.add(new LeaderMonitor(this, settings, listener, isInvoker, errorHandler, clock.nanoTime())));
    }

    /** Returns the error if the endpoints were last found to belong to different clusters, otherwise null. Any thread may call this. */
    public String conflict() {
        return survey.conflict();
    }

    /** Remembers a permanent refusal, so that {@link #refusal} can report it. */
    void onRefused(final Subchannel connection) {
        if (CloseReason.isFinal(connection.closeReason())) {
            refusal = connection.explanation();
        }
    }

    /**
     * Clears the stored refusal if the client uses TLS. Certificates are reloaded, so a refusal holds only until a member admits the client again.
     */
    void onAdmitted() {
        if (settings.tls() != null) {
            refusal = null;
        }
    }

    /** Records the history of a member that has replied. */
    void onHistory(final long id) {
        if (id != 0 && id != historyId) {
            historyId = id;
        }
    }

    /** Returns the history that last answered a command or query, before that the first one met, or 0 if there is none. Any thread may call this. */
    public long historyId() {
        return historyId;
    }

    /** Returns why a member has permanently refused this client, or null if none has. Any thread may call this. */
    public String refusal() {
        return refusal;
    }

    /** Returns all known endpoints at which a member may be. Any thread may call this. */
    public List<String> targets() {
        return view.targets();
    }

    /** Returns true once the agent is closed and answers no more requests. Any thread may call this. */
    public boolean isClosed() {
        return closed;
    }

    /**
     * Creates the link through which one client handle sends its requests. Any thread may call this.
     *
     * @param driver what the client runs before it reads replies: this agent in invoker mode, otherwise a no-op.
     * @param isInvoker true if the application polls this agent.
     */
    public ClientLink newLink(final LinkKind kind, final Runnable driver, final boolean isInvoker) {
        final RemoteSettings sizes = kind == LinkKind.URGENT ? settings.withSmallBuffers() : settings;
        final RemoteLink link = new RemoteLink(this, sizes, new LeaderSearch(this, view, standbys, settings, kind), new SendDelay(isInvoker));
        submit(() -> {
            survey.enable();
            links.add(kind == LinkKind.URGENT ? 0 : links.size(), link);
            storesLink = kind == LinkKind.STORES ? link : storesLink;
        });
        return new ClientLink(
            link.ingress(), link.channel(), sizes.inFlightMax(), () -> !closed, this::isClosed, this::signal, driver, () -> remove(link));
    }

    /**
     * Removes and releases a link, from any thread. If this agent is already closed it runs no more commands, so the caller releases the link itself.
     */
    private void remove(final RemoteLink link) {
        submit(() -> {
            links.remove(link);
            link.close();
            link.release();
        });
        if (closed) {
            link.release();
        }
    }

    /**
     * Sends an administrative request to one member. Any thread may call this.
     *
     * @param target the member's endpoint.
     * @param context {@link ClientMessage#TO_APPLICATION} or {@link ClientMessage#TO_ENGINE}.
     * @return a future that completes with the reply, or with an {@link EngineException} that says why there is none.
     */
    public CompletableFuture<byte[]> sendAdmin(final String target, final long context, final byte[] request, final long timeoutNs) {
        return submit(new AdminCall(this, target, context, request, false, clock.nanoTime() + timeoutNs));
    }

    /** Like {@link #sendAdmin}, for a request to the engine that only a member of this client's cluster may answer. Any thread may call this. */
    public CompletableFuture<byte[]> sendAdminToOwnCluster(final String target, final byte[] request, final long timeoutNs) {
        submit(survey::enable);
        return submit(new AdminCall(this, target, ClientMessage.TO_ENGINE, request, true, clock.nanoTime() + timeoutNs));
    }

    private CompletableFuture<byte[]> submit(final AdminCall call) {
        submit(() -> tasks.add(call));
        if (closed) {
            // The agent is closed, and its last drain of the queue may have missed this call.
            call.failAsClosed();
        }
        return call.answer();
    }

    /**
     * Starts a watch of committed commands, served by any available member. Any thread may call this, but the result is for use by one thread.
     *
     * @param fromIndex the first log index to deliver.
     * @param tableId the table to watch, as in {@link ChangesRequest}.
     * @param prefix the key prefix to watch.
     * @param driver runs when a poll finds nothing buffered: this agent in invoker mode, otherwise a no-op.
     */
    public Changes watch(final long fromIndex, final int tableId, final byte[] prefix, final Runnable driver) {
        final ChangeFeed feed = new ChangeFeed(watches, fromIndex, new KeyFilter(tableId, prefix));
        submit(survey::enable);
        submit(() -> watches.add(feed));
        if (closed) {
            feed.close();
        }
        return new RemoteChanges(feed, fromIndex, driver);
    }

    /**
     * Pins a version on a member, and blocks until it exists. Any thread may call this, but the result is for use by one thread.
     *
     * @param kind {@link VersionRequest#STATE} or {@link VersionRequest#SNAPSHOTS}.
     * @param leastIndex the index that the version must include, from a reply that this client has just received; 0 for any version of any history.
     * @param timeoutNs how long a member may take to answer.
     * @param driver runs while the caller waits: this agent in invoker mode, otherwise a no-op.
     */
    public Version version(final int kind, final long leastIndex, final long timeoutNs, final Runnable driver) {
        return open(kind, MemberVersion.Mode.LASTING, leastIndex, 0, timeoutNs, driver);
    }

    /** Returns a source of versions of the state. See {@link #version} for the parameters. Any thread may call this. */
    public Version.Source stateVersions(final long timeoutNs, final Runnable driver) {
        return new StateVersions(this, timeoutNs, driver);
    }

    /** @param flags those of a {@link VersionRequest}. */
    Version open(final int kind, final MemberVersion.Mode mode, final long leastIndex, final int flags, final long timeoutNs, final Runnable driver) {
        final MemberVersion held = start(new MemberVersion(this, kind, leastIndex > 0 ? historyId : 0, timeoutNs, mode));
        return RemoteVersion.open(held, tables, leastIndex, flags, driver);
    }

    /** The member that answers the gets reads as it would for one of them, so the page is as recent as {@code readFrom} promises. */
    Version.FirstPage scanDirectly(final byte[] scan, final int flags, final long timeoutNs, final Runnable driver, final Runnable whileWaiting) {
        final long ofHistory = historyId;
        if (ofHistory == 0 || scan.length > 0 && tables.findUnconfirmed(new UnsafeBuffer(scan), 0, scan.length, ofHistory) != KnownTables.NONE) {
            return null;
        }
        final MemberVersion held = start(new MemberVersion(this, VersionRequest.STATE, ofHistory, timeoutNs, MemberVersion.Mode.DIRECT));
        final int readFlags = settings.readFrom() == ReadFrom.LOCAL ? 0 : VersionRequest.LINEARIZABLE;
        return RemoteVersion.tryScan(held, tables, flags | readFlags, scan, driver, whileWaiting);
    }

    private MemberVersion start(final MemberVersion held) {
        submit(() -> {
            survey.enable();
            tasks.add(held);
        });
        if (closed) {
            held.close();
        }
        return held;
    }

    @Override
    public void onClose() {
        if (closed) {
            return;
        }
        closed = true;
        try {
            for (Runnable command = commands.poll(); command != null; command = commands.poll()) {
                command.run();
            }
            standbys.close();
            survey.onNetworkLost();
            for (int i = 0; i < links.size(); i++) {
                links.get(i).close();
            }
        } finally {
            endCalls();
        }
    }

    /** Wakes all waiting callers and closes the network. The wake-ups come first and do not allocate, because the heap may be full. */
    private void endCalls() {
        for (int i = 0; i < links.size(); i++) {
            links.get(i).channel().signal();
        }
        links.clear();
        watches.close();
        try {
            while (!tasks.isEmpty()) {
                tasks.remove(tasks.size() - 1).close();
            }
            channels.close();
            pool.close();
            runNetwork();
            network.close();
        } finally {
            settings.addresses().close();
            CloseHelper.close(settings.tls());
        }
    }

    @Override
    public String roleName() {
        return "cairn-client";
    }
}
