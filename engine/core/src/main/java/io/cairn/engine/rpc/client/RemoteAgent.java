package io.cairn.engine.rpc.client;

import io.aeron.Aeron;
import io.aeron.logbuffer.FrameDescriptor;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.config.DriverMode;
import io.cairn.engine.config.IdleKind;
import io.cairn.engine.embedded.ClientLink;
import io.cairn.engine.net.auth.Gate;
import io.cairn.engine.net.driver.AeronNetwork;
import io.cairn.engine.net.driver.TransportChannels;
import io.cairn.engine.node.changes.Changes;
import io.cairn.engine.pipeline.link.Wakeup;
import io.cairn.engine.pipeline.link.WakeupIdleStrategy;
import io.cairn.engine.rpc.protocol.ChangesRequest;
import io.cairn.engine.rpc.protocol.ClientCodec;
import io.cairn.engine.rpc.protocol.ClientMessage;
import io.cairn.engine.rpc.protocol.CloseReason;
import io.cairn.engine.rpc.protocol.KeyFilter;
import io.cairn.engine.rpc.protocol.VersionRequest;
import io.cairn.engine.versions.Version;
import org.agrona.CloseHelper;
import org.agrona.ErrorHandler;
import org.agrona.concurrent.Agent;
import org.agrona.concurrent.BackoffIdleStrategy;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.NanoClock;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Everything of a client that touches the network, on one thread: the media driver where it is embedded, the Aeron client's conductor, and the links.
 * Others hand it work through a queue. Owner of links and conversations: the thread that calls {@link #doWork()}.
 */
public final class RemoteAgent implements Agent {
    /** How an explanation ends where a member gave none. */
    public static final String SILENCE = "does not answer";

    /** A turn of the driver reads one datagram from each socket. */
    private static final int DRIVER_TURNS = 4;
    private static final long PARK_MAX_NS = TimeUnit.MILLISECONDS.toNanos(20);

    private final RemoteSettings settings;
    private final RemoteSettings narrowSettings;
    /** Of the connections that are opened from now on: their term buffers are short until a request needs longer ones. */
    private RemoteSettings connectionSettings;
    private final ErrorHandler errorHandler;
    private final NanoClock clock;
    private final ClientCodec codec = new ClientCodec();
    private final ClusterView view;
    private final RefusedTargets refusals;
    private final Queue<Runnable> commands = new ConcurrentLinkedQueue<>();
    private final List<RemoteLink> links = new ArrayList<>();
    private final List<ClientTask> conversations = new ArrayList<>();
    private final AeronNetwork network;
    private final Standbys standbys;
    private final ClusterSurvey survey;
    private final SharedChannels channels;
    private final Watches watches;
    private final Wakeup wakeup;
    private Aeron aeron;
    private long lastWorkNs;
    private volatile String refusal;
    private volatile long historyId;
    private volatile boolean closed;

    /**
     * @param settings        of the client.
     * @param driverMode      who runs the driver.
     * @param driverDirectory of the driver; asked for again whenever an embedded one must be made anew.
     * @param errorHandler    told of what goes wrong in the driver and in Aeron's client.
     * @param clock           monotonic.
     */
    public RemoteAgent(
        final RemoteSettings settings,
        final DriverMode driverMode,
        final Supplier<Path> driverDirectory,
        final ErrorHandler errorHandler,
        final NanoClock clock) {
        this.settings = settings;
        narrowSettings = settings.withTermLength(Math.min(settings.termLength(), TransportChannels.CLIENT_TERM_LENGTH));
        connectionSettings = narrowSettings;
        this.errorHandler = errorHandler;
        this.clock = clock;
        view = new ClusterView(settings);
        refusals = new RefusedTargets(settings.tls());
        network = AeronNetwork.open(driverMode, IdleKind.BACKOFF, driverDirectory, Gate.ofClient(settings.authenticator()), errorHandler);
        aeron = network.current();
        lastWorkNs = clock.nanoTime();
        standbys = new Standbys(this, view, lastWorkNs);
        survey = new ClusterSurvey(this, view);
        channels = new SharedChannels(this);
        watches = new Watches(this, settings.timeoutNs());
        wakeup = new Wakeup(network.sleeper() != null, network.sleeper());
        if (settings.tls() != null) {
            settings.tls().start();
        }
    }

    /**
     * For a thread that runs this agent. With an embedded driver it sleeps until a datagram or a request comes. Timers are not signalled, so a sleep
     * is no longer than the agent has been idle. An external driver cannot wake it, and is polled.
     *
     * @return a new strategy.
     */
    public IdleStrategy newIdleStrategy() {
        return network.sleeper() == null ? new BackoffIdleStrategy(200, 100, 1_000, 50_000) :
            new WakeupIdleStrategy(wakeup, IdleKind.PARK, () -> Math.min(PARK_MAX_NS, clock.nanoTime() - lastWorkNs));
    }

    /** Any thread: there is work for this agent. */
    void signal() {
        wakeup.signal();
    }

    private void submit(final Runnable command) {
        commands.add(command);
        signal();
    }

    /** An interrupt of the thread that drives is the application's: it is kept from Aeron, whose files it would close, and given back. */
    @Override
    public int doWork() {
        if (closed) {
            return 0;
        }
        final boolean interrupted = Thread.interrupted();
        try {
            return work();
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private int work() {
        int work = runNetwork();
        for (Runnable command = commands.poll(); command != null; command = commands.poll()) {
            command.run();
            work++;
        }
        final long nowNs = clock.nanoTime();
        work += survey.doWork(nowNs) + runStandbys(nowNs);
        for (int i = 0; i < links.size(); i++) {
            work += links.get(i).doWork(nowNs);
        }
        for (int i = conversations.size() - 1; i >= 0; i--) {
            work += conversations.get(i).doWork(nowNs);
            if (conversations.get(i).isDone()) {
                conversations.remove(i).close();
            }
        }
        work += watches.doWork(nowNs) + channels.doWork(nowNs);
        lastWorkNs = work > 0 ? nowNs : lastWorkNs;
        return work;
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

    /** Where the network began anew, or is gone for a while, what went through it is lost. Requests wait for another one until their time is over. */
    private int runNetwork() {
        int work = 0;
        try {
            work = network.invoke(DRIVER_TURNS);
        } catch (final EngineException ex) {
            // A member would end here. Its requests tell the application, and the network may yet come back.
            errorHandler.onError(ex);
        }
        if (network.current() != aeron) {
            standbys.close();
            survey.onNetworkLost();
            channels.onNetworkLost(clock.nanoTime());
            for (final RemoteLink link : links) {
                link.onNetworkLost();
            }
            for (final ClientTask conversation : conversations) {
                conversation.onNetworkLost();
            }
            aeron = network.current();
        }
        return work;
    }

    /** @return null while there is no network. */
    MemberConnection connect(final String target, final int flags, final MemberConnection.Listener listener, final long nowNs) {
        return aeron == null ? null : new MemberConnection(network, connectionSettings, codec, view, refusals, target, flags, listener, nowNs);
    }

    /** @return null while there is no network. */
    MemberConnection connectStandby(final String target, final MemberConnection.Listener listener, final long nowNs) {
        return aeron == null ? null :
            new MemberConnection(network, narrowSettings, codec, view, refusals, target, ClientMessage.FLAG_STANDBY, listener, nowNs);
    }

    /** A request is longer than what connections carry so far. Terms take memory at both ends, three of them for as long as a connection lives. */
    void widen() {
        connectionSettings = settings;
    }

    /** @return bytes of entries that fit the longest message of a wide connection. */
    int messageBytesMax() {
        return FrameDescriptor.computeMaxMessageLength(settings.termLength()) - ClientCodec.PREFIX_LENGTH;
    }

    SharedChannels channels() {
        return channels;
    }

    ClusterSurvey survey() {
        return survey;
    }

    /** Any thread: connects to every endpoint. @return the result; it never completes if this agent is closed first. */
    public CompletableFuture<ClusterSurvey.Result> surveyEndpoints(final long timeoutNs) {
        final CompletableFuture<ClusterSurvey.Result> result = new CompletableFuture<>();
        submit(() -> survey.request(result, clock.nanoTime() + timeoutNs));
        return result;
    }

    /** @return the error if the endpoints were last found to belong to different clusters; otherwise null. Any thread. */
    public String conflict() {
        return survey.conflict();
    }

    /** What no repetition will change is kept, to be told. */
    void onRefused(final MemberConnection connection) {
        if (CloseReason.isFinal(connection.closeReason())) {
            refusal = connection.explanation();
        }
    }

    /** Certificates are reloaded, so with TLS a refusal holds only until a member admits the client again. */
    void onAdmitted() {
        if (settings.tls() != null) {
            refusal = null;
        }
    }

    /** A member of that history has answered. */
    void onHistory(final long id) {
        if (id != 0 && id != historyId) {
            historyId = id;
        }
    }

    /** @return the history that last answered a command or query, before that the first one met; 0 if none. Any thread. */
    public long historyId() {
        return historyId;
    }

    /** @return why a member will never let this client in, or null. Any thread. */
    public String refusal() {
        return refusal;
    }

    /** @return everywhere that a member may be, as far as is known. Any thread. */
    public List<String> targets() {
        return view.targets();
    }

    /** @return true once nothing is answered any more. Any thread. */
    public boolean isClosed() {
        return closed;
    }

    /**
     * Any thread: a new link for a client.
     *
     * @param driver    what the client runs before it reads replies: this agent in invoker mode, or nothing.
     * @param isInvoker true if the application polls this agent.
     * @return what ties the client to it.
     */
    public ClientLink newLink(final Runnable driver, final boolean isInvoker) {
        final RemoteLink link = new RemoteLink(this, settings, new LeaderSearch(this, view, standbys, settings), new SendDelay(isInvoker));
        submit(() -> {
            survey.want();
            links.add(link);
        });
        return new ClientLink(
            link.ingress(), link.channel(), settings.inFlightMax(), () -> !closed, this::isClosed, this::signal, driver, () -> remove(link));
    }

    /** Any thread. A client may be closed after this agent, which then runs no command. */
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
     * Any thread: ask one member.
     *
     * @param target    where it is.
     * @param context   for whom the question is: a constant of {@code ClientMessage}.
     * @param request   bytes.
     * @param timeoutNs how long to try.
     * @return completes with the answer, or with an {@link EngineException} that says why there is none.
     */
    public CompletableFuture<byte[]> ask(final String target, final long context, final byte[] request, final long timeoutNs) {
        return submit(new AdminCall(this, target, context, request, false, clock.nanoTime() + timeoutNs));
    }

    /** Any thread: as {@link #ask}, for a request to the engine that only a member of this client's cluster may answer. */
    public CompletableFuture<byte[]> askOwnCluster(final String target, final byte[] request, final long timeoutNs) {
        submit(survey::want);
        return submit(new AdminCall(this, target, ClientMessage.TO_ENGINE, request, true, clock.nanoTime() + timeoutNs));
    }

    private CompletableFuture<byte[]> submit(final AdminCall call) {
        submit(() -> conversations.add(call));
        if (closed) {
            // Nobody looks at what is asked any more, or the last look missed it.
            call.refuse();
        }
        return call.answer();
    }

    /**
     * Any thread: watch what is committed, at whichever member is there.
     *
     * @param fromIndex first entry wanted.
     * @param tableId   whose commands are wanted, as of {@link ChangesRequest}.
     * @param prefix    of their keys.
     * @param driver    what runs before there is a look at what came: this agent in invoker mode, or nothing.
     * @return the changes; one thread.
     */
    public Changes watch(final long fromIndex, final int tableId, final byte[] prefix, final Runnable driver) {
        final ChangeFeed feed = new ChangeFeed(watches, fromIndex, new KeyFilter(tableId, prefix));
        submit(survey::want);
        submit(() -> watches.add(feed));
        if (closed) {
            feed.close();
        }
        return new RemoteChanges(feed, fromIndex, driver);
    }

    /**
     * Any thread: what a member holds still for a reader.
     *
     * @param kind       a constant of {@link VersionRequest}.
     * @param leastIndex that it must include, from a reply that this client has just received; 0 for any version of any history.
     * @param timeoutNs  how long a member may take to answer.
     * @param driver     what runs while somebody waits: this agent in invoker mode, or nothing.
     * @return the version; one thread.
     */
    public Version version(final int kind, final long leastIndex, final long timeoutNs, final Runnable driver) {
        final MemberVersion held = new MemberVersion(this, kind, leastIndex > 0 ? historyId : 0, timeoutNs);
        submit(survey::want);
        submit(() -> conversations.add(held));
        if (closed) {
            held.close();
        }
        return new RemoteVersion(held, leastIndex, driver);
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

    /** Wakes the callers first and without allocating, because the heap may be full. */
    private void endCalls() {
        for (int i = 0; i < links.size(); i++) {
            links.get(i).channel().signal();
        }
        links.clear();
        watches.close();
        try {
            while (!conversations.isEmpty()) {
                conversations.remove(conversations.size() - 1).close();
            }
            channels.close();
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
