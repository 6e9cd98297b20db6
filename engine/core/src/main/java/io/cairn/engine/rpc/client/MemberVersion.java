package io.cairn.engine.rpc.client;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.HistoryChangedException;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.rpc.protocol.VersionReply;
import io.cairn.engine.rpc.protocol.VersionRequest;
import io.cairn.fsm.ApplyStatus;
import org.agrona.DirectBuffer;

import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Queries a version that a member pins for an iterator or backup. It uses the first member that agrees to pin one, and the version is lost if that
 * member is.
 *
 * <p>Two threads exchange one request at a time. The reader sets {@code pendingRequest} and waits for {@code answer}. The client's network thread,
 * which owns all other state, sends the request and sets the answer. While the reader is idle, the network thread sends keep-alives so that the
 * member keeps the version.
 */
final class MemberVersion implements ClientTask, SharedChannel.Caller {
    private static final byte[] NO_QUERY = new byte[0];
    private static final int UNKNOWN = -1;
    private static final int DENIED = -2;
    /** The start of the refusal text that members in invoker mode send, in every release. */
    private static final String INVOKER_REFUSAL = "this member is driven by its application";
    private static final long KEEP_ALIVE_NS = TimeUnit.SECONDS.toNanos(10);
    private static final long RETRY_NS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final long PAUSE_NS = TimeUnit.MICROSECONDS.toNanos(20);

    private final RemoteAgent agent;
    private final int kind;
    /** The history that the minimum index belongs to, or 0 for the history of the client's cluster. */
    private final long historyId;
    private final long timeoutNs;
    private volatile VersionRequest pendingRequest;
    private volatile VersionReply answer;
    private volatile boolean isEnded;
    private volatile long versionId;
    private volatile long otherHistoryId;
    private volatile String explanation = "no member answers";
    private volatile boolean isReleased;
    /** True if the reader stopped waiting for its last request. Owned by the reader. */
    private boolean isAnswerDue;

    private VersionRequest currentRequest;
    private boolean isKeepAlive;
    private boolean isQueued;
    /** The member that holds the version, or that is being asked for one. */
    private String target;
    private int failureCount;
    private long lastRequestNs;
    private boolean isPaused;
    /** The members that cannot pin a version, because they run an older release or are in invoker mode. */
    private final Set<String> unsupportedMembers = new HashSet<>();
    private final Set<String> otherHistoryMembers = new HashSet<>();

    MemberVersion(final RemoteAgent agent, final int kind, final long historyId, final long timeoutNs) {
        this.agent = agent;
        this.kind = kind;
        this.historyId = historyId;
        this.timeoutNs = timeoutNs;
    }

    /**
     * Sends a request and blocks until its reply arrives. Called by the reader.
     *
     * @param leastIndex the log index that a new version must include.
     * @param query the query, or empty for none.
     * @param driver runs repeatedly during the wait.
     */
    VersionReply execute(final long leastIndex, final byte[] query, final Runnable driver) {
        final long startNs = System.nanoTime();
        if (isAnswerDue) {
            // That reply must not be mistaken for the reply to this request.
            awaitAnswer(startNs, driver);
        }
        isAnswerDue = true;
        answer = null;
        pendingRequest = new VersionRequest(versionId, kind, leastIndex, false, query);
        agent.signal();
        final VersionReply reply = awaitAnswer(startNs, driver);
        isAnswerDue = false;
        return reply;
    }

    /** An interrupt ends only the wait, because other threads may share the version. */
    private VersionReply awaitAnswer(final long startNs, final Runnable driver) {
        while (true) {
            final boolean wasOver = isEnded;
            final VersionReply reply = answer;
            if (reply != null && reply.code() == VersionReply.OK) {
                return reply;
            }
            if (reply != null && reply.code() == DENIED) {
                throw new KeyValueException(ReplyStatus.PERMISSION_DENIED, reply.text());
            }
            if (reply != null && reply.code() == UNKNOWN) {
                throw new KeyValueException(ApplyStatus.MALFORMED, "the members are of a version that holds no state for readers: read pages");
            }
            if (reply != null && reply.code() == VersionReply.ELSEWHERE) {
                throw new KeyValueException(ReplyStatus.UNSUPPORTED, "members in invoker mode serve no iterators: read pages, or use scan");
            }
            final boolean isLate = System.nanoTime() - startNs > timeoutNs;
            final boolean hasGivenUp = wasOver || isLate;
            if (hasGivenUp && versionId == 0 && otherHistoryId != 0) {
                isEnded = true;
                throw new HistoryChangedException("this read", historyId, otherHistoryId);
            }
            if (reply != null || wasOver) {
                throw new KeyValueException(ReplyStatus.UNAVAILABLE, "the member that held this state is lost: begin again (" + explanation + ")");
            }
            if (isLate) {
                isEnded = true;
                throw new KeyValueException(ReplyStatus.UNAVAILABLE, "no member holds the state for this reader: " + explanation);
            }
            if (Thread.currentThread().isInterrupted()) {
                throw new EngineException("the thread was interrupted while it waited for a member");
            }
            driver.run();
            LockSupport.parkNanos(PAUSE_NS);
        }
    }

    /** Releases the version without waiting. Called by the reader. If the request is lost, the member's idle timeout releases it. */
    void end() {
        isReleased = true;
        agent.signal();
    }

    @Override
    public int doWork(final long nowNs) {
        if (isQueued) {
            return 0;
        }
        final VersionRequest next = isReleased ? new VersionRequest(versionId, kind, 0, true, NO_QUERY) : pendingRequest;
        if (next != null && next.isLast() && versionId == 0) {
            isEnded = true;
            return 1;
        }
        if (next != null && currentRequest == null) {
            pendingRequest = null;
            currentRequest = next;
            isKeepAlive = false;
        } else if (currentRequest == null && versionId != 0 && nowNs - lastRequestNs > KEEP_ALIVE_NS) {
            currentRequest = new VersionRequest(versionId, kind, 0, false, NO_QUERY);
            isKeepAlive = true;
        }
        final boolean isBackingOff = isPaused && nowNs - lastRequestNs < RETRY_NS;
        if (currentRequest == null || isEnded || isBackingOff) {
            return 0;
        }
        target = target == null ? agent.view().versionTarget() : target;
        isPaused = false;
        isQueued = true;
        agent.channels().enqueue(target, SharedChannel.Purpose.VERSIONS, this, nowNs);
        return 1;
    }

    @Override
    public byte[] request(final Subchannel connection, final long nowNs) {
        lastRequestNs = nowNs;
        if (isEnded) {
            return null;
        }
        if (historyId != 0 && connection.historyId() != historyId) {
            onOtherHistory(connection.historyId(), nowNs);
            return null;
        }
        if (historyId == 0 && versionId == 0 && !agent.survey().isOwnCluster(connection)) {
            final String conflict = agent.conflict();
            onLost(conflict != null ? conflict : "member " + target + " does not belong to this cluster", false, nowNs);
            return null;
        }
        return currentRequest.encode();
    }

    @Override
    public long replyTimeoutNs() {
        return timeoutNs;
    }

    /**
     * Skips a member whose history differs from the client's, and gives up if all do. A member that was left out of a cluster recovery may still be
     * running. Its log can be past the requested index, but holds other entries there.
     */
    private void onOtherHistory(final long id, final long nowNs) {
        if (id != 0) {
            otherHistoryId = id;
            otherHistoryMembers.add(target);
        }
        onLost("member " + target + " does not belong to this cluster", false, nowNs);
        if (otherHistoryMembers.containsAll(agent.targets())) {
            isEnded = true;
        }
    }

    @Override
    public void onReply(final DirectBuffer bytes, final long nowNs) {
        isQueued = false;
        final VersionReply decoded = VersionReply.decode(bytes);
        final VersionReply reply = decoded != null ? decoded : VersionReply.empty(UNKNOWN, "member " + target + " is of an older version");
        if (reply.code() == UNKNOWN || kind == VersionRequest.STATE && reply.text().startsWith(INVOKER_REFUSAL)) {
            unsupportedMembers.add(target);
        }
        if (currentRequest.isLast()) {
            isEnded = true;
        } else if (reply.code() == VersionReply.OK) {
            versionId = reply.versionId();
            deliverReply(reply);
        } else if (unsupportedMembers.containsAll(agent.targets())) {
            deliverReply(reply);
        } else {
            onLost(reply.text(), false, nowNs);
        }
    }

    private void deliverReply(final VersionReply reply) {
        final boolean isForReader = !isKeepAlive || reply.code() != VersionReply.OK;
        currentRequest = null;
        if (isForReader) {
            answer = reply;
        }
    }

    /** Fails the reader if the member held its version. If there is no version yet, tries the next member. */
    @Override
    public void onLost(final String why, final boolean isRejected, final long nowNs) {
        explanation = why;
        isQueued = false;
        agent.view().onVersionLost(target);
        if (versionId != 0) {
            isKeepAlive = false;
            deliverReply(VersionReply.empty(VersionReply.GONE, why));
            isEnded = true;
        } else {
            target = agent.view().targetAfter(target, ++failureCount);
            lastRequestNs = nowNs;
            isPaused = true;
        }
    }

    @Override
    public void onDenied(final String reason, final long nowNs) {
        isQueued = false;
        deliverReply(VersionReply.empty(DENIED, reason));
        isEnded = true;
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
        // The shared channel fails any outstanding request. If there is none, the member still holds the version.
    }
}
