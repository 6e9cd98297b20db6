package io.cairn.engine.rpc.server;

import io.aeron.logbuffer.FrameDescriptor;
import io.cairn.engine.node.changes.Changes;
import io.cairn.engine.node.changes.LogChanges;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.replication.MemberControl;
import io.cairn.engine.pipeline.report.MemberStatus;
import io.cairn.engine.rpc.protocol.ChangesReply;
import io.cairn.engine.rpc.protocol.ChangesRequest;
import io.cairn.engine.rpc.protocol.ChangesWriter;
import io.cairn.threads.Threads;
import io.cairn.wal.LogCursor;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Serves watches by reading committed commands for remote clients. It uses its own thread, by default only while there are requests or cached
 * cursors, so watches take no time from the threads that commit. Every request is self-contained. Cursors are cached only because the next request
 * usually continues where the last one ended.
 *
 * <p>The number of pending requests, the time that each may wait, and the length of a reply are bounded, except that a reply always has room for one
 * entry. An idle cursor pins a log segment for about {@value #IDLE_S} seconds.
 *
 * <p>Thread-safe.
 */
public final class ChangeService implements AutoCloseable {
    /** Why a store with the key-value machine refuses a subscription to events. */
    public static final String NO_EVENTS = "the key-value machine emits no events: subscribe to its changes instead";

    private static final String NO_THREAD = "member cannot start a thread";
    private static final int REQUESTS_MAX = 1_024;
    private static final int ENTRIES_LIMIT = 1 << 16;
    /** Limit on entries times filters that one request may evaluate before the next request gets a turn. */
    private static final int COMPARISONS_LIMIT = 1 << 22;
    private static final int READERS_MAX = 256;
    private static final int WAIT_MAX_MS = 10_000;
    private static final long PARK_MAX_NS = TimeUnit.SECONDS.toNanos(1);
    /** How long a quorum may take to confirm a position. The client asks for no wait, so that older members reply at once. */
    private static final int CONFIRM_MS = 3_000;
    private static final long CONFIRM_PARK_NS = TimeUnit.MICROSECONDS.toNanos(500);
    private static final long IDLE_S = 5;

    private final Supplier<LogCursor> cursors;
    private final PipelinePositions positions;
    private final boolean hasKeys;
    private final List<PendingRequest> newRequests = new ArrayList<>();
    private final List<Reader> readers = new ArrayList<>();
    private final ChangesWriter writer;
    private final LagCheck lagCheck;
    private Thread thread;
    private int requestCount;
    private boolean keepsThread;
    private boolean isClosed;

    /**
     * @param cursors creates cursors over the log.
     * @param hasKeys true for the key-value state machine, whose commands can be filtered by key.
     * @param termBytes the length of the term buffer that carries replies, which limits their length.
     */
    public ChangeService(final Supplier<LogCursor> cursors, final PipelinePositions positions, final boolean hasKeys, final long termBytes) {
        this.cursors = cursors;
        this.positions = positions;
        this.hasKeys = hasKeys;
        lagCheck = new LagCheck(positions, System.nanoTime());
        writer = new ChangesWriter(hasKeys, FrameDescriptor.computeMaxMessageLength((int)termBytes));
    }

    /** A watch request that is waiting for its reply. */
    private static final class PendingRequest {
        private final ChangesRequest request;
        private final boolean knowsLeader;
        private final String lagReason;
        private final Consumer<byte[]> answer;
        private final long deadlineNs;
        /** Null unless the request is for the current position. It then has no reader. */
        private final PositionRead position;
        private Reader reader;

        PendingRequest(
            final ChangesRequest request, final boolean knowsLeader, final String lagReason, final PositionRead position,
            final Consumer<byte[]> answer) {
            this.position = position;
            this.request = request;
            this.lagReason = lagReason;
            this.knowsLeader = knowsLeader;
            this.answer = answer;
            deadlineNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(position == null ? Math.min(request.waitMs(), WAIT_MAX_MS) : CONFIRM_MS);
        }
    }

    /** A log cursor that is either serving a request or cached for the next one. */
    private static final class Reader {
        private final LogChanges changes;
        private boolean isInUse = true;
        private long idleSinceNs;

        Reader(final LogChanges changes) {
            this.changes = changes;
        }
    }

    /**
     * Queues a watch request, which is answered when there are entries or its wait time ends. Called by the Sequencer.
     *
     * @param request the request, or null if it was malformed.
     * @param control tells whether this member lags or knows no leader. It may then lack committed entries, and must not reply that there are none.
     * @param answer called once, on any thread.
     */
    void submit(final ChangesRequest request, final MemberControl control, final Consumer<byte[]> answer) {
        final String refusal = request == null ? "malformed request" : refusalOf(request);
        if (refusal != null) {
            answer.accept(ChangesReply.empty(ChangesReply.REFUSED, 0, refusal).encode());
            return;
        }
        final MemberStatus status = control.status();
        final String lagReason = lagCheck.lag(status, control::beginRead, System.nanoTime());
        final PositionRead position = request.has(ChangesRequest.POSITION) ? new PositionRead(positions, control.beginRead()) : null;
        final String reason;
        synchronized (this) {
            if (!isClosed && requestCount < REQUESTS_MAX && tryStart()) {
                requestCount++;
                newRequests.add(new PendingRequest(request, status.leader() >= 0, lagReason, position, answer));
                LockSupport.unpark(thread);
                return;
            }
            reason = isClosed ? "member is shutting down" : thread == null ? NO_THREAD : "too many watch requests (limit " + REQUESTS_MAX + ")";
        }
        answer.accept(ChangesReply.empty(ChangesReply.ELSEWHERE, request.fromIndex(), reason).encode());
    }

    /** Returns why this state machine cannot serve the request, or null if it can. */
    private String refusalOf(final ChangesRequest request) {
        if (request.isForEvents()) {
            return hasKeys ? NO_EVENTS : null;
        }
        return request.isSelective() && !hasKeys ? ChangesReply.NO_KEYS : null;
    }

    private void run() {
        final List<PendingRequest> waiting = new ArrayList<>();
        try {
            while (takeNewRequests(waiting)) {
                boolean isBusy = false;
                for (final Iterator<PendingRequest> each = waiting.iterator(); each.hasNext();) {
                    if (serve(each.next())) {
                        each.remove();
                        isBusy = true;
                    }
                }
                closeIdleReaders();
                if (!isBusy) {
                    park(waiting);
                }
            }
        } finally {
            end(waiting);
        }
    }

    /** Parks until an entry is applied, a request arrives, or a request times out. */
    private static void park(final List<PendingRequest> waiting) {
        final long nowNs = System.nanoTime();
        long timeoutNs = PARK_MAX_NS;
        LogChanges earliest = null;
        for (final PendingRequest pending : waiting) {
            timeoutNs = Math.min(timeoutNs, pending.deadlineNs - nowNs);
            if (pending.position != null) {
                timeoutNs = Math.min(timeoutNs, CONFIRM_PARK_NS);
            } else if (earliest == null || pending.reader.changes.nextIndex() < earliest.nextIndex()) {
                earliest = pending.reader.changes;
            }
        }
        if (earliest == null) {
            LockSupport.parkNanos(timeoutNs);
        } else {
            earliest.await(timeoutNs);
        }
    }

    /** Moves new requests to {@code waiting}. Returns false if the thread should exit: the service is closed, or does not need it now. */
    private synchronized boolean takeNewRequests(final List<PendingRequest> waiting) {
        waiting.addAll(newRequests);
        newRequests.clear();
        requestCount = waiting.size();
        return !isClosed && (keepsThread || !waiting.isEmpty() || !readers.isEmpty());
    }

    private synchronized void end(final List<PendingRequest> waiting) {
        try {
            readers.forEach(reader -> reader.changes.close());
            readers.clear();
            waiting.forEach(pending -> pending.answer.accept(
                ChangesReply.empty(ChangesReply.ELSEWHERE, pending.request.fromIndex(), "member is shutting down").encode()));
        } finally {
            thread = null;
            notifyAll();
        }
        if (!newRequests.isEmpty() && !tryStart()) {
            newRequests.forEach(pending -> pending.answer.accept(
                ChangesReply.empty(ChangesReply.ELSEWHERE, pending.request.fromIndex(), NO_THREAD).encode()));
            newRequests.clear();
            requestCount = 0;
        }
    }

    /** Starts the thread now, and keeps it until the service is closed. */
    synchronized void keepThread() {
        keepsThread = true;
        tryStart();
    }

    /** Returns true if the thread runs. The caller holds the monitor. */
    private boolean tryStart() {
        try {
            if (thread == null) {
                final Thread started = Threads.daemon(this::run, "cairn-changes");
                started.start();
                thread = started;
            }
            return true;
        } catch (final OutOfMemoryError noThread) {
            return false;
        }
    }

    /** Replies to the request if possible. Returns false if it must keep waiting. */
    private boolean serve(final PendingRequest pending) {
        final ChangesReply reply = pending.position == null ? reply(pending) : pending.position.reply(System.nanoTime() - pending.deadlineNs >= 0);
        if (reply != null) {
            if (pending.reader != null) {
                pending.reader.isInUse = false;
                pending.reader.idleSinceNs = System.nanoTime();
            }
            pending.answer.accept((pending.request.has(ChangesRequest.DETAILS) ? reply.withDetails() : reply).encode());
        }
        return reply != null;
    }

    private ChangesReply reply(final PendingRequest pending) {
        try {
            if (pending.reader == null) {
                pending.reader = readerAt(pending.request.fromIndex());
            }
            final LogChanges changes = pending.reader.changes;
            final ChangesReply reply = read(pending);
            return reply == null ? null : reply.withTerms(changes.terms());
        } catch (final RuntimeException ex) {
            // This member's copy of the log is probably damaged. Send the client to a member with an intact copy.
            discard(pending);
            return ChangesReply.empty(ChangesReply.ELSEWHERE, pending.request.fromIndex(), String.valueOf(ex.getMessage()));
        }
    }

    /** A reply ends at the first entry of a term, so that two terms describe it. */
    private ChangesReply read(final PendingRequest pending) {
        final LogChanges changes = pending.reader.changes;
        writer.begin(pending.request, changes);
        int passed = 0;
        int result = 1;
        final int limit = Math.min(ENTRIES_LIMIT, COMPARISONS_LIMIT / Math.max(1, pending.request.filters().size()));
        boolean isAtNewTerm = false;
        while (result > 0 && passed < limit && !writer.isComplete() && !isAtNewTerm) {
            result = changes.pollEffects(writer, 1);
            passed += Math.max(0, result);
            isAtNewTerm = result > 0 && changes.hasEnteredTerm();
        }
        final ChangesReply collected = writer.reply();
        if (collected != null) {
            return collected;
        }
        if (isAtNewTerm) {
            return ChangesReply.empty(ChangesReply.OK, changes.nextIndex(), "");
        }
        if (result == Changes.COMPACTED) {
            discard(pending);
            return ChangesReply.empty(ChangesReply.COMPACTED, pending.request.fromIndex(), "");
        }
        if (result == 0 && pending.lagReason != null) {
            final int code = pending.request.has(ChangesRequest.LAG) ? ChangesReply.LAGGING : ChangesReply.ELSEWHERE;
            return ChangesReply.empty(code, changes.nextIndex(), pending.lagReason);
        }
        if (System.nanoTime() - pending.deadlineNs < 0) {
            return null;
        }
        // If an entry is applied but cannot be read, it is being repaired, and the client should try another member.
        final boolean isCurrent = pending.knowsLeader && (result > 0 || changes.nextIndex() > positions.applied.get());
        return ChangesReply.empty(isCurrent ? ChangesReply.OK : ChangesReply.ELSEWHERE, changes.nextIndex(), "");
    }

    private Reader readerAt(final long index) {
        for (final Reader reader : readers) {
            if (!reader.isInUse && reader.changes.nextIndex() == index) {
                reader.isInUse = true;
                return reader;
            }
        }
        if (readers.size() >= READERS_MAX) {
            readers.stream().filter(idle -> !idle.isInUse).min(Comparator.comparingLong(idle -> idle.idleSinceNs)).ifPresent(oldest -> {
                readers.remove(oldest);
                oldest.changes.close();
            });
        }
        final Reader reader = new Reader(new LogChanges(cursors.get(), positions, index));
        readers.add(reader);
        return reader;
    }

    private void discard(final PendingRequest pending) {
        if (pending.reader != null) {
            readers.remove(pending.reader);
            pending.reader.changes.close();
            pending.reader = null;
        }
    }

    private void closeIdleReaders() {
        final long nowNs = System.nanoTime();
        for (int i = readers.size() - 1; i >= 0; i--) {
            final Reader reader = readers.get(i);
            if (!reader.isInUse && nowNs - reader.idleSinceNs > TimeUnit.SECONDS.toNanos(IDLE_S)) {
                readers.remove(i);
                reader.changes.close();
            }
        }
    }

    /** Redirects pending requests to other members, and waits until the thread has stopped reading the log. */
    @Override
    public synchronized void close() {
        isClosed = true;
        boolean isInterrupted = false;
        while (thread != null) {
            LockSupport.unpark(thread);
            try {
                wait();
            } catch (final InterruptedException ex) {
                isInterrupted = true;
            }
        }
        Threads.keepInterrupt(isInterrupted);
    }
}
