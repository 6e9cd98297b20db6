package io.cairn.engine.rpc.server;

import io.aeron.Aeron;
import io.aeron.ControlledFragmentAssembler;
import io.aeron.Image;
import io.aeron.Subscription;
import io.aeron.exceptions.AeronException;
import io.aeron.logbuffer.ControlledFragmentHandler;
import io.aeron.logbuffer.ControlledFragmentHandler.Action;
import io.aeron.logbuffer.Header;
import io.cairn.engine.client.Authenticator;
import io.cairn.engine.gateway.AdminHandler;
import io.cairn.engine.net.auth.ConnectionMac;
import io.cairn.engine.net.driver.AeronSource;
import io.cairn.engine.net.tls.TlsFrame;
import io.cairn.engine.net.tls.TlsSession;
import io.cairn.engine.pipeline.link.ClientRegistry;
import io.cairn.engine.pipeline.link.Postponement;
import io.cairn.engine.pipeline.link.RequestSource;
import io.cairn.engine.pipeline.report.PipelineCounts;
import io.cairn.engine.rpc.protocol.ClientCodec;
import io.cairn.engine.rpc.protocol.ClientMessage;
import io.cairn.engine.rpc.protocol.CloseReason;
import io.cairn.engine.rpc.protocol.Compatibility;
import io.cairn.engine.rpc.protocol.HeartbeatInterval;
import io.cairn.engine.rpc.server.ReplyPublisher.Purpose;
import io.cairn.threads.VirtualThreads;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;
import org.agrona.ErrorHandler;
import org.agrona.collections.Int2ObjectHashMap;

import java.lang.invoke.MethodHandles;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;

/**
 * Serves remote clients. It keeps a bounded table of connections, and those that send requests get a reply ring from the engine's client registry.
 * Requests go straight from the Aeron buffer to the Sequencer, and replies from the client's ring to the network. Owned by the Sequencer thread.
 *
 * <p>No client can block another. Each is polled for a few fragments per cycle, a request that cannot be accepted yet delays only its own client, and
 * a client that does not read is disconnected. A request is attributed to the connection that it arrived on, never to an id inside the message.
 *
 * <p>An exception while serving one client is reported and closes that connection. An exception in the Sequencer while it accepts a request stops the
 * node, as it does for local requests. The gateway catches both itself, because Aeron would swallow them and the node would keep running with a
 * failed log.
 */
public final class ClientGateway implements RequestSource {
    private static final int FRAGMENTS_LIMIT = 16;
    private static final int ASSEMBLED_LENGTH_MIN = 1 << 13;
    private static final long STOPPING_NS = TimeUnit.SECONDS.toNanos(1);
    private static final long IDLE_VISIT_NS = TimeUnit.MILLISECONDS.toNanos(10);
    private static final int PORT_MAX = 65_535;

    /*
     * Initializes the element classes of the duty cycle's collections before the JIT compiles that cycle. Otherwise their first instance would
     * deoptimize the entire cycle, which then runs interpreted for about half a second.
     */
    static {
        try {
            MethodHandles.lookup().ensureInitialized(AdminExchange.class);
            MethodHandles.lookup().ensureInitialized(ClientConnection.class);
            MethodHandles.lookup().ensureInitialized(ServedSubchannel.class);
        } catch (final IllegalAccessException ex) {
            throw new ExceptionInInitializerError(ex);
        }
    }

    private final AeronSource source;
    private final GatewaySettings settings;
    private final ReplyRingAllocator allocator;
    private final RequestIntake intake;
    private final ConnectionLimits limits;
    private final List<byte[]> macKeys;
    private final PipelineCounts counts;
    private final ClientCodec codec = new ClientCodec();
    private final ClientMessage message = new ClientMessage();
    private final Int2ObjectHashMap<ClientConnection> bySession = new Int2ObjectHashMap<>();
    private final List<ClientConnection> clients = new ArrayList<>();
    private final ClosedStreams closedStreams = new ClosedStreams();
    private final Queue<AdminExchange> answeredExchanges = new ConcurrentLinkedQueue<>();
    private final ControlledFragmentHandler handler;
    private final TlsSession.Handler decryptedHandler = this::onDecrypted;
    private final ControlledFragmentAssembler assembler;
    private final ErrorHandler errorHandler;
    private final Postponement postponement = new Postponement();
    private Aeron aeron;
    private Subscription subscription;
    private Image polledImage;
    private int firstImage;
    private long nowNs;
    /** All that reached the client port before this time has been read, and no client has waited since then for its reply ring. */
    private long readUntilNs;
    private long portPasses;
    /** When the idle clients were last visited, and the member's view of the cluster then. */
    private long visitedNs;
    private long visitedTerm;
    private int visitedLeaderId;
    private boolean wasAcceptingCommands;
    private long droppedCount;
    private long activityCount;
    private volatile boolean isStopping;
    private volatile boolean isStopped;
    private long stoppingSinceNs;

    /**
     * @param source supplies the Aeron client. The same thread runs its conductor elsewhere.
     * @param registry provides the clients' reply rings.
     * @param errorHandler receives the unexpected errors that end a connection.
     */
    public ClientGateway(
        final AeronSource source,
        final GatewaySettings settings,
        final ClientRegistry registry,
        final PipelineCounts counts,
        final ErrorHandler errorHandler) {
        this.source = source;
        aeron = source.current();
        this.settings = settings;
        macKeys = ConnectionMac.deriveKeys(settings.authenticator());
        this.counts = counts;
        this.errorHandler = errorHandler;
        subscription = source.subscribe(settings.channel(), settings.streamId());
        intake = new RequestIntake(settings, this::onViolation);
        limits = new ConnectionLimits(settings, clients);
        handler = this::onMessage;
        assembler = new ControlledFragmentAssembler(handler, ASSEMBLED_LENGTH_MIN, true);
        allocator = new ReplyRingAllocator(registry, settings.inFlightMax(), source::wake);
        nowNs = settings.clock().nanoTime();
        readUntilNs = nowNs;
        visitedNs = nowNs;
    }

    @Override
    public int doWork(final Sink to) {
        advanceTime();
        final int images = isOnline() ? subscription.imageCount() : 0;
        final long datagramsRefused = source.admission().refusedCount();
        if (datagramsRefused != counts.datagramsRefused.get()) {
            counts.datagramsRefused.set(datagramsRefused);
        }
        if (images == 0 && clients.isEmpty() && closedStreams.isEmpty() && !isStopping) {
            // The requests of clients that have gone still have to end.
            return settings.engineHandler().doWork() + pollAdminAnswers();
        }
        intake.beginCycle(to, isStopping, nowNs);
        int work = 0;
        firstImage = images > 0 && firstImage < images - 1 ? firstImage + 1 : 0;
        for (int i = 0; i < images; i++) {
            final int at = firstImage + i;
            work += poll(subscription.imageAtIndex(at < images ? at : at - images), to);
        }
        work += settings.engineHandler().doWork() + pollAdminAnswers();
        closedStreams.doWork(nowNs);
        final boolean visitsAll = tryVisitIdleClients(to);
        for (int i = clients.size() - 1; i >= 0; i--) {
            final ClientConnection client = clients.get(i);
            work += visitsAll || !client.isIdle() ? pollClient(client, to) : 0;
            if (client.state() == ClientConnection.State.GONE) {
                removeClient(i);
            }
        }
        if (isStopping && !isStopped) {
            stoppingSinceNs = stoppingSinceNs == 0 ? nowNs : stoppingSinceNs;
            isStopped = clients.isEmpty() || nowNs - stoppingSinceNs > STOPPING_NS;
        }
        return work;
    }

    /** A pass over the socket may have ended just after the previous cycle, and this member may have been paused since. */
    private void advanceTime() {
        final long previousNs = nowNs;
        final long passes = source.clientPortPasses();
        nowNs = settings.clock().nanoTime();
        readUntilNs = (passes < 0 || passes != portPasses) && !allocator.isBusy() ? previousNs : readUntilNs;
        portPasses = passes;
        final long postponedNs = postponement.onStep(nowNs - previousNs, nowNs - readUntilNs);
        for (int i = 0; postponedNs > 0 && i < clients.size(); i++) {
            clients.get(i).postponeTimeouts(postponedNs);
        }
    }

    @Override
    public long lagNs() {
        return settings.clock().nanoTime() - readUntilNs;
    }

    /** One request takes a dozen cycles. Idle clients need a visit only for their timers, and at once for news of a leader. */
    private boolean tryVisitIdleClients(final Sink sink) {
        final boolean hasNews = sink.term() != visitedTerm || sink.leaderId() != visitedLeaderId || sink.acceptsCommands() != wasAcceptingCommands;
        if (!hasNews && !isStopping && nowNs - visitedNs < IDLE_VISIT_NS) {
            return false;
        }
        visitedNs = nowNs;
        visitedTerm = sink.term();
        visitedLeaderId = sink.leaderId();
        wasAcceptingCommands = sink.acceptsCommands();
        return true;
    }

    private int pollClient(final ClientConnection client, final Sink to) {
        try {
            final boolean wasOpen = client.isOpen();
            final int work = client.doWork(to, isStopping, nowNs);
            if (!wasOpen && client.isOpen() && source.heldImages() != null) {
                source.heldImages().hold(client.image().sessionId(), settings.timeoutNs());
            }
            return work;
        } catch (final RuntimeException ex) {
            onClientError(client, ex);
            return 1;
        }
    }

    private void onClientError(final ClientConnection client, final Throwable error) {
        errorHandler.onError(error);
        if (client != null && client.state() == ClientConnection.State.OPEN) {
            client.close(
                CloseReason.VIOLATION, "member " + settings.memberId() + " failed to process this client's request: see its error log", nowNs);
        } else if (client != null) {
            client.disconnect();
        }
    }

    /**
     * Returns false while there is no Aeron client. If the client has changed, drops all connections and subscribes again; the remote clients
     * reconnect.
     */
    private boolean isOnline() {
        final Aeron now = source.current();
        if (now != aeron) {
            disconnectAll();
            assembler.clear();
            aeron = null;
            subscription = null;
            if (now != null) {
                resubscribe();
            }
        }
        return aeron != null;
    }

    private void resubscribe() {
        try {
            subscription = source.subscribe(settings.channel(), settings.streamId());
            aeron = source.current();
        } catch (final AeronException ex) {
            // The source has recorded the failure and will supply a new client later.
            subscription = null;
        }
    }

    private void disconnectAll() {
        for (final ClientConnection client : clients) {
            client.disconnect();
            client.release(closedStreams, nowNs);
        }
        closedStreams.clear();
        clients.clear();
        bySession.clear();
        publishClients();
    }

    private void publishClients() {
        counts.remoteClients.set(clients.size());
        int clearText = 0;
        for (int i = 0; i < clients.size(); i++) {
            clearText += clients.get(i).tlsSession() == null ? 1 : 0;
        }
        settings.tls().clearTextClients(clearText);
    }

    @Override
    public int sendReplies() {
        int work = 0;
        for (int i = clients.size() - 1; i >= 0; i--) {
            final ClientConnection client = clients.get(i);
            try {
                work += client.sendReplies(nowNs);
            } catch (final RuntimeException ex) {
                onClientError(client, ex);
            }
        }
        return work + settings.engineHandler().sendApplied();
    }

    private int poll(final Image image, final Sink to) {
        polledImage = image;
        final ClientConnection client = bySession.get(image.sessionId());
        if (client != null && !isStopping && client.awaitsTurn(to)) {
            // The client is not silent: its heartbeats are behind the command.
            client.onReceived(nowNs);
            return 0;
        }
        // Reassemble fragments only for authenticated clients, so that others cannot take memory. TLS frames are never fragmented.
        final TlsSession tls = client == null ? null : client.tlsSession();
        final boolean mayBeLong = client != null && client.isAuthenticated() && tls == null;
        final int fragments = image.controlledPoll(mayBeLong ? assembler : handler, FRAGMENTS_LIMIT) + (tls == null ? 0 : pollTls(client));
        if (intake.sinkFailure() != null) {
            throw intake.sinkFailure();
        }
        if (fragments > 0 && client != null) {
            client.onReceived(nowNs);
        }
        return fragments;
    }

    /** Polls the client's TLS session. The handshake starts only after the reply stream connects, so a spoofed address costs no cryptography. */
    private int pollTls(final ClientConnection client) {
        final boolean isLive = client.state() != ClientConnection.State.AWAITING_PUBLICATION && client.state() != ClientConnection.State.GONE;
        return isLive ? client.tlsSession().poll(decryptedHandler) : 0;
    }

    private void removeClient(final int at) {
        final ClientConnection client = clients.get(at);
        client.release(closedStreams, nowNs);
        clients.remove(at);
        publishClients();
        if (bySession.get(client.image().sessionId()) == client) {
            bySession.remove(client.image().sessionId());
            source.admission().onClientClosed(client.image().sessionId());
            assembler.freeSessionBuffer(client.image().sessionId());
            if (source.heldImages() != null) {
                source.heldImages().release(client.image().sessionId());
            }
        }
    }

    private Action onMessage(final DirectBuffer buffer, final int offset, final int length, final Header header) {
        try {
            return onMessage(buffer, offset, length, header.position());
        } catch (final RuntimeException ex) {
            return onError(ex);
        }
    }

    private Action onError(final RuntimeException error) {
        if (intake.sinkFailure() != null) {
            return Action.ABORT;
        }
        onClientError(bySession.get(polledImage.sessionId()), error);
        return Action.CONTINUE;
    }

    /** Passes a frame to the client's TLS session. Any other message is dropped, because an attacker on the path could have written it. */
    private Action onTlsFrame(final ClientConnection client, final DirectBuffer buffer, final int offset, final int length) {
        if (client.tlsSession().hasDeferredMessage()) {
            return Action.ABORT;
        }
        if (TlsFrame.isFrame(buffer, offset, length)) {
            client.tlsSession().receive(buffer, offset, length);
            pollTls(client);
        } else {
            onDropped();
        }
        return Action.CONTINUE;
    }

    private boolean onDecrypted(final DirectBuffer buffer, final int length) {
        final ClientConnection client = bySession.get(polledImage.sessionId());
        try {
            if (!codec.decode(buffer, 0, length, message)) {
                onViolation(client, "a message is malformed");
                return true;
            }
            return intake.sinkFailure() == null && onDecoded(client, client.tlsSession().deliveredCount()) == Action.CONTINUE;
        } catch (final RuntimeException ex) {
            return onError(ex) == Action.CONTINUE;
        }
    }

    private Action onMessage(final DirectBuffer buffer, final int offset, final int length, final long position) {
        final ClientConnection client = bySession.get(polledImage.sessionId());
        if (client != null && client.tlsSession() != null) {
            return onTlsFrame(client, buffer, offset, length);
        }
        if (client != null && client.expectsMac()) {
            if (!client.receiveAuthenticated(buffer, offset, length, position, message, nowNs)) {
                onDropped();
                onRefused();
                return Action.CONTINUE;
            }
        } else if (!codec.decode(buffer, offset, length, message)) {
            counts.clientMessagesDropped.set(codec.malformedCount() + droppedCount);
            return Action.CONTINUE;
        }
        return onDecoded(client, position);
    }

    /** @param position identifies the message if it is redelivered. */
    private Action onDecoded(final ClientConnection client, final long position) {
        activityCount += message.type == ClientMessage.HEARTBEAT ? 0 : 1;
        if (message.type == ClientMessage.CONNECT) {
            if (client != null && client.tlsSession() != null) {
                onEncryptedConnect(client);
            } else {
                onConnect();
            }
            return Action.CONTINUE;
        }
        if (client == null || client.connectionId() != message.connectionId) {
            onDropped();
            return Action.CONTINUE;
        }
        // Cluster id 0 is accepted too, because a client that connected before the bootstrap keeps sending it.
        if (isForOtherCluster()) {
            onDropped();
            return Action.CONTINUE;
        }
        switch (message.type) {
            case ClientMessage.REQUESTS, ClientMessage.PART -> {
                return onRequests(client, position);
            }
            case ClientMessage.ANSWER -> onAnswer(client);
            case ClientMessage.ADMIN -> onAdmin(client);
            case ClientMessage.OPEN -> onOpen(client);
            case ClientMessage.CLOSED -> client.onClosedByClient(message.subchannel());
            case ClientMessage.HEARTBEAT -> client.heartbeatNs(HeartbeatInterval.decodeNs(message.status));
            default -> client.onReceived(nowNs);
        }
        return Action.CONTINUE;
    }

    private void onConnect() {
        final ClientConnection known = bySession.get(polledImage.sessionId());
        if (known != null && known.connectionId() == message.connectionId) {
            return;
        }
        final boolean isStreamUsed = known != null || closedStreams.contains(polledImage);
        final boolean isValid = !isStreamUsed && message.body.capacity() <= Authenticator.MESSAGE_BYTES_MAX && isResponsePossible();
        if (!isValid || !tryFreeSlot() || limits.isTableFull()) {
            onRefused();
            return;
        }
        final String lackOfRoom = limits.spaceRefusal(aeron.context().aeronDirectory(), 0);
        final ClientConnection client = newConnection(lackOfRoom != null);
        bySession.put(polledImage.sessionId(), client);
        clients.add(client);
        publishClients();
        final String tooOld = Compatibility.refusalOfClient(message);
        final String mismatch = tooOld != null ? tooOld : tlsMismatch();
        if (mismatch != null) {
            onRefused();
            settings.tls().refusals().refuse("refused the client at " + client.address() + ": " + mismatch);
            client.close(CloseReason.NOT_AUTHENTICATED, mismatch, nowNs);
        } else if (isForOtherCluster()) {
            refuseOtherCluster(client);
        } else if (isStopping) {
            client.close(CloseReason.STOPPING, "member " + settings.memberId() + " stops", nowNs);
        } else if (lackOfRoom != null) {
            onRefused();
            client.close(CloseReason.FULL, lackOfRoom, nowNs);
        } else if (settings.authenticator() == null && client.tlsSession() == null) {
            refuseBeyondLimit(client);
        }
    }

    private boolean asksForTls() {
        return (message.flags & ClientMessage.FLAG_TLS) != 0;
    }

    /** Returns why the client's and this member's TLS settings are incompatible, or null if they are compatible. */
    private String tlsMismatch() {
        if (asksForTls() && settings.tls().service() == null) {
            return "member " + settings.memberId() + " does not use TLS, and a client with a certificate never sends clear text: start the member " +
                "with --cacert, --cert and --key, or the client without";
        }
        return !asksForTls() && settings.tls().isRequired() ?
            "member " + settings.memberId() + " requires TLS: give the client --cacert, --cert and --key, or call CairnClientContext.tls" : null;
    }

    private boolean isForOtherCluster() {
        return message.clusterId != 0 && settings.clusterId() != message.clusterId;
    }

    private void refuseOtherCluster(final ClientConnection client) {
        onRefused();
        client.close(CloseReason.WRONG_CLUSTER,
            "this is cluster " + Long.toHexString(settings.clusterId()) + ", not " + Long.toHexString(message.clusterId), nowNs);
    }

    private void onEncryptedConnect(final ClientConnection client) {
        if (client.state() == ClientConnection.State.CHALLENGED) {
            client.onEncryptedConnect(message.flags, nowNs);
            if (isForOtherCluster()) {
                refuseOtherCluster(client);
            }
            onAuthenticated(client);
        }
    }

    private ClientConnection newConnection(final boolean isCrowded) {
        final ConnectRequest request = ConnectRequest.of(polledImage, message);
        final ClientHandshake handshake =
            new ClientHandshake(settings.authenticator(), macKeys, request, message.body, asksForTls() || settings.tls().isRequired());
        final ClientTls tls = asksForTls() && settings.tls().service() != null ? new ClientTls(settings, request, source::wake) : null;
        final ReplyPublisher publisher = new ReplyPublisher(source, settings, codec, request, nowNs);
        final boolean awaitsAdmission = handshake.isRequired() || ClientMessage.isBulk(request.flags());
        publisher.open(isCrowded ? Purpose.REFUSAL : awaitsAdmission ? Purpose.HANDSHAKE : Purpose.REPLIES);
        return new ClientConnection(settings, request, handshake, tls, publisher, allocator, nowNs);
    }

    /** Handles the client's answer to the challenge. The client counts towards the connection limit only once it is authenticated. */
    private void onAnswer(final ClientConnection client) {
        if (client.state() != ClientConnection.State.CHALLENGED || client.tlsSession() != null) {
            return;
        }
        client.onAnswer(message.body, nowNs);
        if (client.isUnauthenticated()) {
            onRefused();
        } else {
            onAuthenticated(client);
        }
    }

    private void onAuthenticated(final ClientConnection client) {
        source.admission().onClientAuthenticated(polledImage.sessionId());
        refuseBeyondLimit(client);
    }

    private void refuseBeyondLimit(final ClientConnection client) {
        final String refusal = limits.refusal(client, aeron.context().aeronDirectory());
        if (refusal != null) {
            onRefused();
            client.close(CloseReason.FULL, refusal, nowNs);
        }
    }

    private boolean isResponsePossible() {
        return settings.isSharedMemory() || message.responsePort > 0 && message.responsePort <= PORT_MAX;
    }

    /** Frees a slot for a new connection, evicting an unauthenticated client if necessary. Returns false if no slot can be freed. */
    private boolean tryFreeSlot() {
        if (UnauthenticatedClients.count(clients, null) < UnauthenticatedClients.SLOTS) {
            return true;
        }
        final int at = UnauthenticatedClients.chooseVictim(clients, ConnectRequest.hostOf(polledImage), nowNs);
        if (at < 0) {
            return false;
        }
        clients.get(at).evict(nowNs);
        removeClient(at);
        onRefused();
        return true;
    }

    private void onOpen(final ClientConnection client) {
        if (!client.isOpen()) {
            onDropped();
        } else if (!client.openSubchannel(message.subchannel(), message.flags)) {
            onViolation(client, "a subchannel is already open, or one too many");
        }
    }

    private Action onRequests(final ClientConnection client, final long position) {
        final ServedSubchannel subchannel = client.subchannel(message.subchannel());
        if (!client.isOpen() || subchannel == null || !subchannel.acceptsRequests()) {
            onDropped();
            return Action.CONTINUE;
        }
        final boolean isDone = message.type == ClientMessage.PART ? intake.onPart(client, subchannel, message, position) :
            intake.onRequests(client, subchannel, message.body, position);
        // A message that is redelivered counts as no fragment, but its first requests await replies.
        client.onReceived(nowNs);
        if (!isDone || message.type == ClientMessage.PART) {
            // While a request holds up the stream, its client must be able to tell that from a silent member.
            client.heartbeatNs(HeartbeatInterval.MIN_NS);
        }
        return isDone ? Action.CONTINUE : Action.ABORT;
    }

    private void onViolation(final ClientConnection client, final String what) {
        onRefused();
        client.close(CloseReason.VIOLATION, what, nowNs);
    }

    private void onAdmin(final ClientConnection client) {
        final AdminHandler handler = ClientMessage.isToEngine(message.context) ? settings.engineHandler() : settings.adminHandler();
        final ServedSubchannel subchannel = client.subchannel(message.subchannel());
        if (subchannel == null || subchannel.isClosed()) {
            onDropped();
            return;
        }
        if (!client.isOpen() || !subchannel.isOpen() || !subchannel.isAdministrative() || handler == null) {
            onDropped();
            client.close(CloseReason.VIOLATION, "this member answers no administrative requests", nowNs);
            return;
        }
        if (!client.permitsAdmin(subchannel, message)) {
            return;
        }
        final AdminExchange exchange =
            message.body.capacity() > AdminHandler.REQUEST_BYTES_MAX ? null : client.newExchange(subchannel, message.context, this::onAnswered);
        if (exchange == null) {
            onRefused();
            subchannel.close(CloseReason.VIOLATION, "an administrative request is too long, or one too many");
            return;
        }
        try {
            handler.onRequest(message.body, 0, message.body.capacity(), exchange);
        } catch (final OutOfMemoryError ex) {
            // For example, the OS refused to start a thread. Fail only this client.
            onClientError(client, ex);
        }
    }

    /** Any thread may call this. */
    private void onAnswered(final AdminExchange exchange) {
        answeredExchanges.add(exchange);
        VirtualThreads.runPinned(source::wake);
    }

    private int pollAdminAnswers() {
        int work = 0;
        for (AdminExchange exchange = answeredExchanges.poll(); exchange != null; exchange = answeredExchanges.poll()) {
            exchange.client().onAdminAnswered(exchange);
            work++;
        }
        return work;
    }

    @Override
    public long activityCount() {
        return activityCount;
    }

    @Override
    public void stop() {
        isStopping = true;
    }

    @Override
    public boolean isStopped() {
        return isStopped;
    }

    private void onDropped() {
        droppedCount++;
        counts.clientMessagesDropped.set(codec.malformedCount() + droppedCount);
    }

    private void onRefused() {
        counts.clientConnectionsRefused.set(counts.clientConnectionsRefused.getPlain() + 1);
    }

    @Override
    public void close() {
        try {
            disconnectAll();
        } finally {
            CloseHelper.closeAll(allocator, subscription);
        }
    }
}
