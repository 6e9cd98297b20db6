package io.cairn.engine.rpc.client;

import io.aeron.logbuffer.ControlledFragmentHandler.Action;
import io.cairn.engine.client.ReadFrom;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.embedded.EmbeddedClient;
import io.cairn.engine.pipeline.link.ClientChannel;
import io.cairn.engine.pipeline.link.InFlightLimit;
import io.cairn.engine.pipeline.link.RequestDeadlines;
import io.cairn.engine.pipeline.ring.IngressDescriptor;
import io.cairn.engine.pipeline.ring.ReplyDescriptor;
import io.cairn.engine.pipeline.ring.RingMemory;
import io.cairn.engine.rpc.protocol.ClientCodec;
import io.cairn.engine.rpc.protocol.ClientMessage;
import io.cairn.engine.rpc.protocol.ReplyEntry;
import io.cairn.engine.rpc.protocol.RequestEntry;
import io.cairn.fsm.ApplyStatus;
import io.cairn.wal.layout.Crc32c;
import org.agrona.BufferUtil;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.ControlledMessageHandler;
import org.agrona.concurrent.UnsafeBuffer;
import org.agrona.concurrent.ringbuffer.ManyToOneRingBuffer;
import org.agrona.concurrent.ringbuffer.OneToOneRingBuffer;
import org.agrona.concurrent.ringbuffer.RingBufferDescriptor;

/**
 * Forwards the requests in one client's ring to the cluster's leader, and writes the replies to its reply ring. Leader changes are hidden from the
 * client: a request that was refused with NOT_LEADER, or left unanswered by a lost connection, is retried until it is answered or times out. Owned by
 * the client's network thread; the application's thread is at the other end of the rings.
 *
 * <p>After a connection is lost:
 * <ul>
 * <li>A request that was never sent, or was refused with NOT_LEADER, had no effect and is sent again.
 * <li>A session command is sent again with its sequence number, and takes effect at most once. If the retry is refused or the session has expired,
 * the first attempt's outcome is unknown, and the reply is UNKNOWN.
 * <li>Queries, and requests that open, close or keep alive a session, are sent again.
 * <li>A command without a session is answered with UNKNOWN.
 * </ul>
 *
 * <p>No command is retried in another history. If the next connection leads to one, commands that may have been executed end as UNKNOWN, and the
 * session's other commands as SESSION_EXPIRED. Members also refuse the old session id.
 * Whatever is sent there, for the first time or again, must pass the {@link TableGate}.
 *
 * <p>Order is preserved across connections, because a member accepts no request of a connection after its first NOT_LEADER, and retries are sent in
 * their original order.
 *
 * <p>{@link RequestStore#markToFail} covers this interleaving: commands 5, 6 and 7 are sent. 5 is refused, so the client reuses sequence number 5 for
 * its next command. The member skips 6 and 7 because of the gap, but those replies are lost with the connection. If the old 6 were resent after the
 * new 5, it would take effect, and the client's new 6 would be treated as its duplicate.
 */
final class RemoteLink implements ControlledMessageHandler, MemberConnection.Listener {
    private static final int INGRESS_POLL_LIMIT = 256;
    private static final int FRAMES_LIMIT = 32;
    private static final int NO_INDEX = -1;
    private static final long KEEP_ALIVE_ID = -1;
    private static final long NO_SESSION = -1;
    private static final int KEEP_ALIVE_SHARE = 4;
    private static final long NS_PER_MS = 1_000_000;
    private static final int SMALL_SLOT_BYTES = 128;
    /** After a leader change, the link waits for the old leader to answer commands that cannot be retried, until it has been silent for this long. */
    private static final long DRAIN_NS = 50 * NS_PER_MS;
    /** While requests are open, the client is signalled this often, so that it can expire the calls that wait behind them. */
    private static final long SIGNAL_INTERVAL_NS = 10 * NS_PER_MS;

    private final RemoteAgent agent;
    private final RemoteSettings settings;
    private final LeaderSearch search;
    private final SendDelay delay;
    private final ManyToOneRingBuffer ingress;
    private final ClientChannel channel;
    private final RequestStore store;
    private final RequestExpiry expiry;
    private final TableGate tables;
    /** Keeps a shared stream short, because the requests of the client's other users wait behind all that is in it. */
    private final InFlightLimit sendLimit = new InFlightLimit();
    private final UnsafeBuffer keepAlive = new UnsafeBuffer(BufferUtil.allocateDirectAligned(RequestEntry.alignedLength(Long.BYTES), 64));
    private Subchannel connection;
    private boolean isConnected;
    private boolean isRedirecting;
    private long nextToSend;
    private int outstanding;
    private long nowNs;
    private long signalledNs;
    /** True if the oldest request was answered in this cycle. On a shared connection that is before {@link #nowNs} is updated. */
    private boolean hasProgressed;
    private long sessionId = NO_SESSION;
    private long historyId;
    /** The id of this link's session in the previous history. It is cleared if the new history issues the same id. */
    private long lostSessionId = NO_SESSION;
    /** The last session in which a command ended as UNKNOWN. That command may still arrive, and fill a gap that a member has reported. */
    private long doubtfulSessionId = NO_SESSION;
    private long sessionTimeoutNs;
    private long sessionSentNs;

    RemoteLink(final RemoteAgent agent, final RemoteSettings settings, final LeaderSearch search, final SendDelay delay) {
        this.agent = agent;
        this.settings = settings;
        this.search = search;
        this.delay = delay;
        ingress = new ManyToOneRingBuffer(newRingMemory(settings.bufferLength()));
        final OneToOneRingBuffer replies = new OneToOneRingBuffer(newRingMemory(settings.bufferLength()));
        // Allow slightly less than the ring holds, so that a reply has room for its header.
        channel = new ClientChannel(
            0, replies, settings.inFlightMax() * SMALL_SLOT_BYTES, ReplyEntry.bodyBytesMax(replies.maxMsgLength() - ClientCodec.PREFIX_LENGTH));
        store = new RequestStore(settings.bufferLength() / 2, settings.inFlightMax());
        channel.deadlines(new RequestDeadlines(agent.clock(), settings.timeoutNs(), settings.inFlightMax()));
        expiry = new RequestExpiry(store, channel.deadlines(), sequence -> giveUp(sequence, ReplyStatus.UNAVAILABLE));
        tables = new TableGate(agent.tables(), store);
        signalledNs = agent.clock().nanoTime();
    }

    private static UnsafeBuffer newRingMemory(final int length) {
        return RingMemory.allocate(length + RingBufferDescriptor.TRAILER_LENGTH, "bufferLength");
    }

    ManyToOneRingBuffer ingress() {
        return ingress;
    }

    boolean wantsStandbys() {
        return search.wantsStandbys(nowNs);
    }

    /** Returns the id of the member that this link has an open connection to, or -1 if there is none. */
    int memberId() {
        return isConnected ? connection.memberId() : -1;
    }

    /** Returns the endpoint that this link has an open connection to, or null if there is none. */
    String target() {
        return isConnected ? connection.target() : null;
    }

    /** Returns the age of the oldest unanswered request, or -1 if there is none. */
    long waitedNs() {
        return store.head() < store.tail() ? expiry.ageNs(store.head(), nowNs) : -1;
    }

    boolean awaitsSharedReplies() {
        return isConnected && connection.isShared() && (outstanding > 0 || connection.isPartlySent(nextToSend));
    }

    ClientChannel channel() {
        return channel;
    }

    /** Maintains the connection, sends requests and expires those that have timed out. Returns the amount of work done. */
    int doWork(final long timeNs) {
        nowNs = timeNs;
        int work = connection == null ? 0 : pollConnection();
        if (search.hasNewLeader() && !isDraining()) {
            if (connection != null) {
                disconnect();
            }
            search.followNewLeader();
            work++;
        }
        if (connection == null) {
            connection = search.connect(this, nowNs);
            work += connection == null ? 0 : 1 + pollConnection();
        }
        sendLimit.onRemaining(store.sentBytes(), nowNs);
        work += ingress.controlledRead(this, INGRESS_POLL_LIMIT);
        if (hasProgressed) {
            hasProgressed = false;
            channel.deadlines().onProgress(nowNs);
        }
        work += expiry.expire(nowNs);
        if (isConnected && !isRedirecting && !delay.shouldDelay(outstanding, store.tail() - nextToSend, nowNs)) {
            work += send();
        }
        if (isConnected && !isRedirecting) {
            work += keepSessionAlive();
        }
        final boolean isSignalDue = store.head() < store.tail() && nowNs - signalledNs >= SIGNAL_INTERVAL_NS;
        if (work > 0 || channel.replies().size() > 0 || isSignalDue) {
            signalledNs = nowNs;
            channel.signal();
        }
        return work;
    }

    private boolean isDraining() {
        return isConnected && nowNs - connection.lastReceivedNs() < DRAIN_NS && store.hasUnrepeatable();
    }

    private int pollConnection() {
        final int work = connection.doWork(nowNs);
        if (!isConnected && connection.isOpen()) {
            if (!isOwnCluster()) {
                return work + rejectMember();
            }
            isConnected = true;
            agent.onAdmitted();
            search.onConnected(connection, nowNs);
            // Connecting needs only short datagrams, so keep reporting a path MTU fault until a reply arrives.
            channel.cause(connection.recentPathFault());
            isRedirecting = false;
            outstanding = 0;
            sendLimit.reset();
            enterHistory(connection.historyId());
            tables.onConnected(connection.historyId());
            nextToSend = store.head();
        }
        if (connection.isClosed()) {
            onLost();
            return work + 1;
        }
        if (search.updateBypass(this, connection, nowNs)) {
            disconnect();
            return work + 1;
        }
        search.measureSilence(connection, isConnected && outstanding > 0, nowNs);
        if (store.head() < store.tail() && search.isMemberSilent()) {
            search.onLeavingSilentMember(connection, nowNs);
            disconnect();
            return work + 1;
        }
        return work;
    }

    /** Returns true if the member belongs to the client's cluster. Local reads also accept a member that has not joined a cluster yet. */
    private boolean isOwnCluster() {
        return agent.survey().isOwnCluster(connection) || connection.historyId() == 0 && settings.readFrom() == ReadFrom.LOCAL;
    }

    /** Leaves a member of another cluster without sending it anything. Keeps the connection while a survey may still choose that cluster. */
    private int rejectMember() {
        if (agent.survey().isPending(nowNs)) {
            return 0;
        }
        channel.cause(agent.survey().conflict());
        search.onFailed(connection, nowNs);
        disconnect();
        return 1;
    }

    /** Fails the requests that depend on the old history, if the history has changed. Must run before anything is sent on a new connection. */
    private void enterHistory(final long id) {
        if (id == 0 || id == historyId) {
            return;
        }
        final boolean isFirst = historyId == 0;
        historyId = id;
        if (isFirst) {
            return;
        }
        agent.onHistory(id);
        if (sessionId != NO_SESSION) {
            lostSessionId = sessionId;
            sessionId = NO_SESSION;
        }
        for (long sequence = store.head(), tail = store.tail(); sequence < tail; sequence++) {
            if (store.state(sequence) != RequestStore.DONE && usesSession(sequence)) {
                endWithSession(sequence);
            } else if (store.state(sequence) != RequestStore.DONE && store.type(sequence) == IngressDescriptor.KEEP_ALIVE_SESSION) {
                // This is a sync, and the writes that it should cover are in the old history.
                fail(sequence, ReplyStatus.UNKNOWN);
            }
        }
    }

    private boolean usesSession(final long sequence) {
        return store.isSessionCommand(sequence) || store.type(sequence) == IngressDescriptor.CLOSE_SESSION;
    }

    private void endWithSession(final long sequence) {
        final boolean isUnknown = store.isSessionCommand(sequence) && store.isAttempted(sequence);
        fail(sequence, isUnknown ? ReplyStatus.UNKNOWN : ApplyStatus.SESSION_EXPIRED);
    }

    private void onLost() {
        agent.onRefused(connection);
        if (connection.hasSpecificCause()) {
            channel.cause(connection.explanation());
        } else if (agent.survey().conflict() != null) {
            channel.cause(agent.survey().conflict());
        }
        search.onFailed(connection, nowNs);
        disconnect();
    }

    private void disconnect() {
        connection.close();
        connection = null;
        isConnected = false;
        for (long sequence = store.head(), tail = store.tail(); sequence < tail; sequence++) {
            if (store.state(sequence) != RequestStore.DONE) {
                retryOrFail(sequence);
            }
        }
    }

    /** Decides whether a request left unanswered by a lost connection is retried or fails. */
    private void retryOrFail(final long sequence) {
        if (store.mustFail(sequence)) {
            fail(sequence, ApplyStatus.SESSION_GAP);
        } else if (store.state(sequence) == RequestStore.SENT) {
            if (store.isUnrepeatable(sequence)) {
                fail(sequence, ReplyStatus.UNKNOWN);
            } else {
                store.markAttempted(sequence);
                store.markWaiting(sequence);
            }
        }
    }

    /** Moves the next request from the client's ring into the store. */
    @Override
    public Action onMessage(final int typeId, final MutableDirectBuffer buffer, final int offset, final int length) {
        final int slot = EmbeddedClient.slotOf(IngressDescriptor.correlationId(buffer, offset));
        if (!store.add(typeId, slot, buffer, offset, length)) {
            return Action.ABORT;
        }
        expiry.onAdded(store.tail() - 1, nowNs);
        if (settings.readFrom() != ReadFrom.LEADER && typeId != IngressDescriptor.QUERY) {
            refuse(store.tail() - 1, ReplyStatus.READ_ONLY);
        } else if (lostSessionId != NO_SESSION && usesSession(store.tail() - 1) && store.sessionId(store.tail() - 1) == lostSessionId) {
            endWithSession(store.tail() - 1);
        }
        return Action.CONTINUE;
    }

    private int send() {
        int work = 0;
        for (int i = 0; i < FRAMES_LIMIT && nextToSend < store.tail(); i++) {
            nextToSend = Math.max(nextToSend, store.head());
            while (nextToSend < store.tail() && store.state(nextToSend) != RequestStore.WAITING) {
                nextToSend++;
            }
            final boolean isStreamFull = connection.isShared() && sendLimit.isReached();
            if (nextToSend >= store.tail() || outstanding >= connection.inFlightMax() || isStreamFull) {
                break;
            }
            if (isTooLong(nextToSend)) {
                channel.recordBytesMax(connection.requestBytesMax());
                refuse(nextToSend, ReplyStatus.TOO_LARGE);
            } else if (!tables.passes(nextToSend)) {
                if (!tables.tryLookUp(nextToSend, connection)) {
                    break;
                }
                outstanding++;
            } else if (!sendRun()) {
                break;
            }
            work++;
        }
        return work;
    }

    private boolean isTooLong(final long sequence) {
        return store.payloadLength(sequence) > connection.requestBytesMax() || store.entryLength(sequence) > agent.messageBytesMax();
    }

    /** Sends as many contiguous waiting requests as fit in a datagram. A request that is longer than a datagram is sent alone. */
    private boolean sendRun() {
        final int from = store.offset(nextToSend);
        int length = store.entryLength(nextToSend);
        long to = nextToSend + 1;
        while (to < store.tail() && store.state(to) == RequestStore.WAITING && store.offset(to) == from + length &&
            outstanding + (to - nextToSend) < connection.inFlightMax() && length + store.entryLength(to) <= connection.frameBytesMax() &&
            tables.passes(to)) {
            length += store.entryLength(to);
            to++;
        }
        if (!connection.sendRequests(nextToSend, store.bytes(), from, length)) {
            return false;
        }
        if (connection.isPartlySent(nextToSend)) {
            return true;
        }
        for (long sequence = nextToSend; sequence < to; sequence++) {
            store.markSent(sequence);
            if (store.isSessionCommand(sequence) && store.sessionId(sequence) == sessionId) {
                sessionSentNs = nowNs;
            }
        }
        delay.onSent(nowNs);
        sendLimit.onAdded(length, nowNs);
        outstanding += (int)(to - nextToSend);
        nextToSend = to;
        return true;
    }

    private int keepSessionAlive() {
        if (sessionId == NO_SESSION || nowNs - sessionSentNs < sessionTimeoutNs / KEEP_ALIVE_SHARE) {
            return 0;
        }
        keepAlive.putLong(RequestEntry.HEADER_LENGTH, sessionId);
        final int crc = Crc32c.compute(keepAlive, RequestEntry.HEADER_LENGTH, Long.BYTES);
        RequestEntry.encodeHeader(keepAlive, 0, KEEP_ALIVE_ID, crc, Long.BYTES, 0, IngressDescriptor.KEEP_ALIVE_SESSION);
        if (!connection.send(ClientMessage.REQUESTS, 0, keepAlive, 0, keepAlive.capacity())) {
            return 0;
        }
        sessionSentNs = nowNs;
        return 1;
    }

    @Override
    public void onReplies(final UnsafeBuffer body) {
        agent.onHistory(historyId);
        if (channel.cause() != null) {
            channel.cause(null);
        }
        int at = 0;
        while (at < body.capacity() && ReplyEntry.isInBounds(body, at)) {
            final int length = ReplyEntry.length(body, at);
            onReply(
                ReplyDescriptor.correlationId(body, at),
                ReplyDescriptor.status(body, at),
                ReplyDescriptor.index(body, at),
                body,
                at + ReplyEntry.HEADER_LENGTH,
                length);
            at += ReplyEntry.alignedLength(length);
        }
    }

    private void onReply(
        final long correlationId, final int status, final long index, final DirectBuffer body, final int offset, final int length) {
        if (correlationId == KEEP_ALIVE_ID) {
            return;
        }
        outstanding--;
        search.onReply();
        if (correlationId == TableGate.LOOKUP_ID) {
            onLookupReply(status, body, offset, length);
            return;
        }
        final long sequence = store.find(correlationId, EmbeddedClient.slotOf(correlationId));
        if (sequence < 0 || store.state(sequence) != RequestStore.SENT) {
            // The request has already been answered with a timeout.
            return;
        }
        final boolean isRetry = store.isAttempted(sequence);
        final boolean mayGapClose =
            status == ApplyStatus.SESSION_GAP && store.isSessionCommand(sequence) && store.sessionId(sequence) == doubtfulSessionId;
        final boolean isRefused = index < 0 || status == ApplyStatus.SESSION_EXPIRED || mayGapClose;
        if (index < 0 && (status == ReplyStatus.NOT_LEADER || status == ReplyStatus.CLOSED)) {
            isRedirecting = true;
            store.markWaiting(sequence);
        } else if (status == ReplyStatus.UNKNOWN && store.isSessionCommand(sequence)) {
            isRedirecting = true;
            store.markAttempted(sequence);
            store.markWaiting(sequence);
        } else if (isRetry && store.type(sequence) == IngressDescriptor.COMMAND && isRefused) {
            // The retry was refused, but the earlier attempt may still have taken effect.
            fail(sequence, ReplyStatus.UNKNOWN);
        } else if (isRetry && store.type(sequence) == IngressDescriptor.CLOSE_SESSION && status == ApplyStatus.SESSION_EXPIRED) {
            deliver(sequence, ApplyStatus.OK, index, body, offset, 0);
        } else {
            onOutcome(sequence, status, index, body, offset, length);
        }
    }

    /** Unless the held request fails here, it comes to the gate again. */
    private void onLookupReply(final int status, final DirectBuffer body, final int offset, final int length) {
        final long held = tables.heldSequence();
        final int verdict = tables.onLookupReply(status, body, offset, length);
        final boolean isWaiting = held >= store.head() && store.state(held) == RequestStore.WAITING;
        if (status == ReplyStatus.NOT_LEADER || status == ReplyStatus.CLOSED || status == ReplyStatus.UNKNOWN) {
            isRedirecting = true;
        } else if (isWaiting && verdict != ApplyStatus.OK && verdict != ReplyStatus.BACK_PRESSURED) {
            giveUp(held, verdict);
        }
    }

    private void onOutcome(
        final long sequence, final int status, final long index, final DirectBuffer body, final int offset, final int length) {
        final int type = store.type(sequence);
        final boolean isSessionChange = type == IngressDescriptor.OPEN_SESSION || type == IngressDescriptor.CLOSE_SESSION;
        hasProgressed |= sequence == store.head() && index >= 0 && !isSessionChange;
        if (type == IngressDescriptor.OPEN_SESSION && status >= 0 && length >= Long.BYTES) {
            sessionId = body.getLong(offset);
            lostSessionId = sessionId == lostSessionId ? NO_SESSION : lostSessionId;
            sessionTimeoutNs = Math.min(Long.MAX_VALUE / NS_PER_MS, store.payloadLong(sequence)) * NS_PER_MS;
            sessionSentNs = nowNs;
        } else if (type == IngressDescriptor.CLOSE_SESSION && store.payloadLong(sequence) == sessionId) {
            sessionId = NO_SESSION;
        }
        if (store.isSessionCommand(sequence) && EmbeddedClient.isPassedOver(status, index)) {
            failLaterCommands(sequence);
        }
        final int checkedStatus = tables.onReply(sequence, status, body, offset, length);
        deliver(sequence, checkedStatus, index, body, offset, checkedStatus == status ? length : 0);
    }

    private void refuse(final long sequence, final int status) {
        if (store.isSessionCommand(sequence)) {
            failLaterCommands(sequence);
        }
        fail(sequence, status);
    }

    /** Prevents the session's later commands from being sent again. The client will reuse the refused sequence number, so they follow a gap. */
    private void failLaterCommands(final long refused) {
        final long session = store.sessionId(refused);
        for (long sequence = refused + 1, tail = store.tail(); sequence < tail; sequence++) {
            if (store.state(sequence) != RequestStore.DONE && store.isSessionCommand(sequence) && store.sessionId(sequence) == session) {
                if (store.state(sequence) == RequestStore.WAITING) {
                    fail(sequence, ApplyStatus.SESSION_GAP);
                } else {
                    store.markToFail(sequence);
                }
            }
        }
    }

    /** Ends a request with a status that says that it had no effect, unless it may have had one. */
    private void giveUp(final long sequence, final int status) {
        if (store.type(sequence) != IngressDescriptor.QUERY && store.isInDoubt(sequence)) {
            fail(sequence, ReplyStatus.UNKNOWN);
        } else {
            refuse(sequence, status);
        }
    }

    private void fail(final long sequence, final int status) {
        if (status == ReplyStatus.UNKNOWN && store.isSessionCommand(sequence)) {
            doubtfulSessionId = store.sessionId(sequence);
        }
        deliver(sequence, status, NO_INDEX, keepAlive, 0, 0);
    }

    private void deliver(
        final long sequence, final int status, final long index, final DirectBuffer body, final int offset, final int length) {
        int replyStatus = status;
        int bodyLength = length;
        if (!channel.admitsBody(bodyLength)) {
            replyStatus = store.type(sequence) != IngressDescriptor.QUERY ? ReplyStatus.RESULT_DROPPED :
                length > channel.bodyBytesMax() ? ApplyStatus.REPLY_TOO_LONG : ReplyStatus.BACK_PRESSURED;
            bodyLength = 0;
        }
        final long correlationId = store.correlationId(sequence);
        store.markDone(sequence);
        channel.offerReply(correlationId, index, replyStatus, body, offset, bodyLength);
    }

    /** Drops the connection after the media driver or Aeron client has failed. */
    void onNetworkLost() {
        if (connection != null) {
            onLost();
        }
    }

    /** Frees the rings after the client has closed. Any thread may call this, once the link does no more work. */
    void release() {
        RingMemory.release(ingress.buffer());
        channel.release();
    }

    /** Closes the connection and frees the stored requests. */
    void close() {
        store.release();
        if (connection != null) {
            connection.close();
            connection = null;
            isConnected = false;
        }
    }
}
