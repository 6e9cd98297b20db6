package io.cairn.engine.rpc.client;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.HistoryChangedException;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.rpc.protocol.VersionReply;
import io.cairn.engine.rpc.protocol.VersionRequest;
import io.cairn.engine.versions.RevocableVersion;
import io.cairn.engine.versions.WaitLimit;
import org.agrona.DirectBuffer;

import java.util.HashSet;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Queries a version that a member pins for an iterator or backup. It uses the first member that agrees to pin one.
 *
 * <p>After a lost connection, the open requests are sent to that member again. A version's id is random and exists only in the memory of the process
 * that made it, so a restarted member, or another one at its address, can only answer that the version is gone.
 *
 * <p>Any threads queue requests and wait for their answers. The client's network thread owns all other state. While nobody reads, that thread
 * sends keep-alives so that the member keeps the version.
 */
final class MemberVersion implements ClientTask {
    private static final byte[] NO_QUERY = new byte[0];
    private static final int DENIED = -2;
    /** The start of the refusal text that members in invoker mode send. Their code is that of any member that cannot pin a version now. */
    private static final String INVOKER_REFUSAL = "this member is driven by its application";
    private static final long KEEP_ALIVE_NS = TimeUnit.SECONDS.toNanos(10);
    private static final long RETRY_NS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final long RESUME_PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(200);
    /** A member keeps an unused version for this long. */
    private static final long GAP_MAX_NS = TimeUnit.SECONDS.toNanos(60);
    private static final long PAUSE_NS = TimeUnit.MICROSECONDS.toNanos(20);
    /** A reader that need not drive the client is woken by its reply, and checks this often for a failure. */
    private static final long CHECK_NS = TimeUnit.MILLISECONDS.toNanos(5);

    private final RemoteAgent agent;
    private final int kind;
    /** The history that the minimum index belongs to, or 0 for the history of the client's cluster. */
    private final long historyId;
    private final long timeoutNs;
    private final Mode mode;
    private final Queue<Request> unsent = new ConcurrentLinkedQueue<>();
    /** The reply that has ended the version, or null. */
    private volatile VersionReply failure;
    private volatile boolean isResumable;
    private volatile long answeredNs = System.nanoTime();
    private volatile boolean isEnded;
    private volatile long versionId;
    /** The history of the member that was last asked for a version, and so of the version once it exists. */
    private volatile long holderHistoryId;
    private volatile long otherHistoryId;
    private volatile String explanation = "no member answers";
    private volatile boolean isReleased;
    /** The thread that last queued a request. */
    private volatile Thread lastReader;

    private int lastReplyBytes;
    /** The number of requests that the shared channel has. */
    private int queuedCount;
    private boolean isInGap;
    private long gapSinceNs;
    /** The member that holds the version, or that is being asked for one. */
    private String target;
    /** True while the target is the one that was taken from the stores. */
    private boolean followsStores;
    private int failureCount;
    private long lastRequestNs;
    private boolean isPaused;
    /** The members that cannot pin a version, because they are in invoker mode. */
    private final Set<String> unsupportedMembers = new HashSet<>();
    private final Set<String> otherHistoryMembers = new HashSet<>();

    enum Mode {
        /** Asks one member after the other until the timeout. */
        LASTING,
        /**
         * Serves one call that can begin again. It starts at the member that answers the stores' gets, and ends when they go to another, when its
         * connection is lost, or when every member has been asked once.
         */
        BRIEF,
        /** Asks only the member that answers the stores' gets, once. If that keeps the version, it is lasting. */
        DIRECT
    }

    MemberVersion(final RemoteAgent agent, final int kind, final long historyId, final long timeoutNs, final Mode mode) {
        this.agent = agent;
        this.kind = kind;
        this.historyId = historyId;
        this.timeoutNs = timeoutNs;
        this.mode = mode;
        isResumable = mode != Mode.BRIEF;
    }

    /**
     * Queues a request. Called by the reader.
     *
     * @param leastIndex the log index that a new version must include.
     * @param query the query, or empty for none.
     */
    Request send(final long leastIndex, final byte[] query) {
        return send(leastIndex, 0, query);
    }

    /** @param flags those of a {@link VersionRequest}. */
    Request send(final long leastIndex, final int flags, final byte[] query) {
        final Request request = new Request(new VersionRequest(versionId, kind, leastIndex, flags, query));
        lastReader = request.reader;
        if (!isEnded) {
            unsent.add(request);
            agent.signal();
        }
        return request;
    }

    /**
     * Blocks until the reply arrives, or the member has answered nothing for the timeout. An interrupt ends only the wait, because other threads may
     * share the version. Called by the reader.
     *
     * @param driver runs repeatedly during the wait.
     */
    VersionReply await(final Request request, final Runnable driver) {
        final long startNs = System.nanoTime();
        while (true) {
            final boolean wasOver = isEnded;
            final VersionReply reply = request.answer != null ? request.answer : failure;
            if (reply != null && reply.code() == VersionReply.OK) {
                return reply;
            }
            if (reply != null && reply.code() == DENIED) {
                throw new KeyValueException(ReplyStatus.PERMISSION_DENIED, reply.text());
            }
            if (reply != null && reply.text().startsWith(RevocableVersion.TAKEN)) {
                throw new KeyValueException(ReplyStatus.UNAVAILABLE, reply.text());
            }
            if (reply != null && reply.code() == VersionReply.ELSEWHERE) {
                throw new KeyValueException(ReplyStatus.UNSUPPORTED, "members in invoker mode serve no iterators: read pages, or use scan");
            }
            final boolean isLate = System.nanoTime() - startNs > timeoutNs && System.nanoTime() - answeredNs > timeoutNs;
            final boolean hasGivenUp = wasOver || isLate;
            if (hasGivenUp && versionId == 0 && otherHistoryId != 0) {
                isEnded = true;
                throw new HistoryChangedException("this read", historyId, otherHistoryId);
            }
            final boolean isHolderLate = isLate && versionId != 0;
            if (reply != null || wasOver || isHolderLate) {
                isEnded = true;
                throw new KeyValueException(ReplyStatus.UNAVAILABLE, "the member that held this state is lost: begin again (" + explanation + ")");
            }
            if (isLate) {
                isEnded = true;
                throw new KeyValueException(ReplyStatus.UNAVAILABLE, "no member holds the state for this reader: " + explanation);
            }
            if (Thread.currentThread().isInterrupted()) {
                throw new EngineException("the thread was interrupted while it waited for a member");
            }
            WaitLimit.check();
            driver.run();
            if (request.answer == null && !isEnded) {
                LockSupport.parkNanos(agent.isRunByCaller() ? PAUSE_NS : CHECK_NS);
            }
        }
    }

    boolean isHeld() {
        return versionId != 0;
    }

    long holderHistoryId() {
        return holderHistoryId;
    }

    void failFast() {
        isResumable = false;
    }

    /** Releases the version without waiting. Called by the reader. If the request is lost, the member's idle timeout releases it. */
    void end() {
        isReleased = true;
        agent.signal();
    }

    @Override
    public int doWork(final long nowNs) {
        final boolean isBackingOff = isPaused && nowNs - lastRequestNs < (isInGap ? RESUME_PAUSE_NS : RETRY_NS);
        if (isEnded || isBackingOff) {
            return 0;
        }
        if (isReleased) {
            return queuedCount == 0 ? release(nowNs) : 0;
        }
        if (haveStoresMoved()) {
            explanation = "the client has left member " + target;
            fail(VersionReply.empty(VersionReply.GONE, explanation));
            return 1;
        }
        int work = 0;
        for (Request next = unsent.poll(); next != null; next = unsent.poll()) {
            work += enqueue(next, nowNs);
        }
        final boolean isKeepAliveDue = queuedCount == 0 && versionId != 0 && nowNs - lastRequestNs > KEEP_ALIVE_NS;
        return isKeepAliveDue ? enqueue(new Request(new VersionRequest(versionId, kind, 0, false, NO_QUERY)), nowNs) : work;
    }

    /** The stores hear of a new leader long before the connection to the old one times out. */
    private boolean haveStoresMoved() {
        final String current = followsStores ? agent.storesTarget() : null;
        return current != null && !current.equals(target);
    }

    private int release(final long nowNs) {
        if (versionId == 0) {
            isEnded = true;
            return 1;
        }
        return enqueue(new Request(new VersionRequest(versionId, kind, 0, true, NO_QUERY)), nowNs);
    }

    private int enqueue(final Request request, final long nowNs) {
        if (target == null && mode != Mode.LASTING) {
            target = agent.storesTarget();
            followsStores = target != null;
        }
        if (target == null && mode == Mode.DIRECT) {
            fail(VersionReply.empty(VersionReply.GONE, explanation));
            return 1;
        }
        target = target == null ? agent.view().versionTarget() : target;
        isPaused = false;
        queuedCount++;
        final SharedChannel.Purpose purpose = kind == VersionRequest.SNAPSHOTS ? SharedChannel.Purpose.BACKUPS : SharedChannel.Purpose.VERSIONS;
        agent.channels().enqueue(target, purpose, request, nowNs);
        return 1;
    }

    private void fail(final VersionReply reply) {
        failure = reply;
        isEnded = true;
        LockSupport.unpark(lastReader);
    }

    /** One request and its reply. */
    final class Request implements SharedChannel.Caller {
        private final VersionRequest message;
        private final Thread reader = Thread.currentThread();
        private volatile VersionReply answer;

        private Request(final VersionRequest message) {
            this.message = message;
        }

        /** Each query of an iterator depends on the last answer. */
        @Override
        public boolean gainsFromBulk() {
            return kind == VersionRequest.SNAPSHOTS;
        }

        /** A backup's queries have no tags, so a member answers them in order. Only a refusal overtakes them, and that ends the version. */
        @Override
        public Object pipeline() {
            return MemberVersion.this;
        }

        /** An iterator's next page is four times as large as its last. */
        @Override
        public int expectedReplyBytes() {
            return message.query().length == 0 ? 0 : Math.min(BulkPace.UNIT_BYTES, 4 * lastReplyBytes);
        }

        @Override
        public byte[] request(final Subchannel connection, final long nowNs) {
            lastRequestNs = nowNs;
            if ((isEnded || isReleased) && !message.isLast()) {
                queuedCount--;
                LockSupport.unpark(reader);
                return null;
            }
            if (historyId != 0 && connection.historyId() != historyId) {
                onOtherHistory(connection.historyId(), nowNs);
                return null;
            }
            if (historyId == 0 && versionId == 0 && !agent.survey().isOwnCluster(connection)) {
                final String conflict = agent.conflict();
                onLost(conflict != null ? conflict : "member " + target + " does not belong to this cluster", true, nowNs);
                return null;
            }
            holderHistoryId = versionId == 0 ? connection.historyId() : holderHistoryId;
            return message.encode();
        }

        @Override
        public long replyTimeoutNs() {
            return timeoutNs;
        }

        /**
         * Skips a member whose history differs from the client's, and gives up if all do. A member that was left out of a cluster recovery may still
         * be running. Its log can be past the requested index, but holds other entries there.
         */
        private void onOtherHistory(final long id, final long nowNs) {
            if (id != 0) {
                otherHistoryId = id;
                otherHistoryMembers.add(target);
            }
            onLost("member " + target + " does not belong to this cluster", true, nowNs);
            if (otherHistoryMembers.containsAll(agent.targets())) {
                isEnded = true;
            }
        }

        @Override
        public void onReply(final DirectBuffer bytes, final long nowNs) {
            final VersionReply decoded = VersionReply.decode(bytes);
            final VersionReply reply =
                decoded != null ? decoded : VersionReply.empty(VersionReply.GONE, "member " + target + " sent a malformed reply");
            final boolean isInvoker = kind == VersionRequest.STATE && reply.text().startsWith(INVOKER_REFUSAL);
            if (isInvoker) {
                unsupportedMembers.add(target);
            }
            if (message.isLast()) {
                isEnded = true;
            } else if (isEnded) {
                releaseIfNew(reply, nowNs);
            } else if (reply.code() == VersionReply.OK) {
                onAnswer(reply);
            } else if (unsupportedMembers.containsAll(agent.targets()) || reply.text().startsWith(RevocableVersion.TAKEN)) {
                fail(reply);
            } else {
                onLost(reply.text(), true, nowNs);
            }
        }

        /** Otherwise the member would hold a version that came too late until its idle timeout. */
        private void releaseIfNew(final VersionReply reply, final long nowNs) {
            if (message.versionId() == 0 && reply.versionId() != 0) {
                enqueue(new Request(new VersionRequest(reply.versionId(), kind, 0, true, NO_QUERY)), nowNs);
            }
        }

        private void onAnswer(final VersionReply reply) {
            queuedCount--;
            isInGap = false;
            followsStores &= mode == Mode.BRIEF;
            lastReplyBytes = reply.body().capacity();
            versionId = reply.versionId();
            answeredNs = System.nanoTime();
            answer = reply;
            if (versionId == 0) {
                isEnded = true;
            }
            LockSupport.unpark(reader);
        }

        /** Tries the next member if there is no version yet, and otherwise the same one while it may still hold the version. */
        @Override
        public void onLost(final String why, final boolean isRejected, final long nowNs) {
            if (isEnded) {
                return;
            }
            explanation = why;
            queuedCount--;
            if (mode == Mode.DIRECT && versionId == 0) {
                fail(VersionReply.empty(VersionReply.GONE, why));
                return;
            }
            if (mode != Mode.BRIEF) {
                agent.view().onVersionLost(target);
            }
            gapSinceNs = isInGap ? gapSinceNs : nowNs;
            isInGap = versionId != 0;
            final boolean hasAskedAll = mode == Mode.BRIEF && failureCount + 1 >= agent.targets().size();
            if (versionId == 0 && !hasAskedAll) {
                target = agent.view().targetAfter(target, ++failureCount);
                followsStores = false;
            } else if (isRejected || isReleased || !isResumable || nowNs - gapSinceNs > GAP_MAX_NS) {
                fail(VersionReply.empty(VersionReply.GONE, why));
                return;
            }
            lastRequestNs = nowNs;
            isPaused = true;
            unsent.add(this);
        }

        @Override
        public void onStopping(final String reason, final long nowNs) {
            onLost(reason, true, nowNs);
        }

        @Override
        public void onDenied(final String reason, final long nowNs) {
            fail(VersionReply.empty(DENIED, reason));
        }
    }

    @Override
    public boolean isDone() {
        return isEnded;
    }

    @Override
    public void close() {
        isEnded = true;
    }

    @Override
    public void onNetworkLost() {
        // The shared channel reports the outstanding requests as lost, and the member still holds the version.
    }
}
