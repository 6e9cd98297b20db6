package io.cairn.engine.rpc.server;

import io.cairn.engine.node.changes.Changes;
import io.cairn.engine.node.changes.LogChanges;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.rpc.protocol.ChangesReply;
import io.cairn.engine.rpc.protocol.ChangesRequest;
import io.cairn.engine.rpc.protocol.ChangesWriter;
import io.cairn.wal.LogCursor;
import org.agrona.concurrent.NanoClock;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/**
 * Serves watch requests from the log, with one reply each. Reading may block, so {@link ChangeThread} owns this. Cursors are cached only because the
 * next request often continues where the last one ended.
 *
 * <p>The length of a reply is bounded, except that it always has room for one entry. An idle cursor pins a log segment for about {@value #IDLE_S}
 * seconds.
 */
final class CatchUpWatches {
    private static final int ENTRIES_LIMIT = 1 << 16;
    /** Limit on entries times filters that one request may evaluate before the next request gets a turn. */
    private static final int COMPARISONS_LIMIT = 1 << 22;
    private static final int READERS_MAX = 256;
    private static final long PARK_MAX_NS = TimeUnit.SECONDS.toNanos(1);
    private static final long IDLE_S = 5;

    private final Supplier<LogCursor> cursors;
    private final PipelinePositions positions;
    private final ChangesWriter writer;
    private final NanoClock clock;
    private final List<PendingWatch> waiting = new ArrayList<>();
    private final List<Reader> readers = new ArrayList<>();

    CatchUpWatches(final Supplier<LogCursor> cursors, final PipelinePositions positions, final ChangesWriter writer, final NanoClock clock) {
        this.cursors = cursors;
        this.positions = positions;
        this.writer = writer;
        this.clock = clock;
    }

    /** A log cursor that is either serving a request or cached for the next one. */
    static final class Reader {
        private final LogChanges changes;
        private boolean isInUse = true;
        private long idleSinceNs;

        Reader(final LogChanges changes) {
            this.changes = changes;
        }
    }

    void addAll(final List<PendingWatch> requests) {
        waiting.addAll(requests);
    }

    int size() {
        return waiting.size();
    }

    /** Returns true if there is neither a request nor a cached cursor. */
    boolean isUnused() {
        return waiting.isEmpty() && readers.isEmpty();
    }

    /** Replies to the requests that have entries or are late. Returns true if there was one. */
    boolean serve() {
        boolean isBusy = false;
        for (final Iterator<PendingWatch> each = waiting.iterator(); each.hasNext();) {
            if (serve(each.next())) {
                each.remove();
                isBusy = true;
            }
        }
        closeIdleReaders();
        return isBusy;
    }

    /** Parks until an entry is applied, a request arrives, or a request times out. */
    void park() {
        final long nowNs = clock.nanoTime();
        long timeoutNs = PARK_MAX_NS;
        LogChanges earliest = null;
        for (final PendingWatch pending : waiting) {
            timeoutNs = Math.min(timeoutNs, pending.deadlineNs - nowNs);
            if (earliest == null || pending.reader.changes.nextIndex() < earliest.nextIndex()) {
                earliest = pending.reader.changes;
            }
        }
        if (earliest == null) {
            LockSupport.parkNanos(timeoutNs);
        } else {
            earliest.await(timeoutNs);
        }
    }

    /** Replies to the request if possible. Returns false if it must keep waiting. */
    private boolean serve(final PendingWatch pending) {
        final ChangesReply reply = reply(pending);
        if (reply != null) {
            if (pending.reader != null) {
                pending.reader.isInUse = false;
                pending.reader.idleSinceNs = clock.nanoTime();
            }
            pending.replies.complete((pending.request.has(ChangesRequest.DETAILS) ? reply.withDetails() : reply).encode());
        }
        return reply != null;
    }

    private ChangesReply reply(final PendingWatch pending) {
        try {
            if (pending.reader == null) {
                pending.reader = readerAt(pending.nextIndex);
            }
            final LogChanges changes = pending.reader.changes;
            final ChangesReply reply = read(pending);
            return reply == null ? null : reply.withTerms(changes.terms()).from(pending.pushedIndex);
        } catch (final RuntimeException ex) {
            // This member's copy of the log is probably damaged. Send the client to a member with an intact copy.
            discard(pending);
            return ChangesReply.empty(ChangesReply.ELSEWHERE, pending.nextIndex, String.valueOf(ex.getMessage()));
        }
    }

    /** A reply ends at the first entry of a term, so that two terms describe it. */
    private ChangesReply read(final PendingWatch pending) {
        final LogChanges changes = pending.reader.changes;
        writer.begin(pending.request, pending.filters, changes);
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
            return ChangesReply.empty(ChangesReply.COMPACTED, pending.nextIndex, "");
        }
        if (result == 0 && pending.lagReason != null) {
            return ChangesReply.empty(ChangesReply.LAGGING, changes.nextIndex(), pending.lagReason);
        }
        if (!pending.isLate(clock.nanoTime())) {
            return null;
        }
        // If an entry is applied but cannot be read, it is being repaired, and the client should try another member.
        final boolean isCurrent = pending.knowsLeader && (result > 0 || changes.nextIndex() > positions.applied.get());
        // Without terms, the client could not check that the reply continues its watch.
        final boolean hasTerms = changes.terms().lastTerm() != 0;
        return ChangesReply.empty(isCurrent && hasTerms ? ChangesReply.OK : ChangesReply.ELSEWHERE, changes.nextIndex(), "");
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

    private void discard(final PendingWatch pending) {
        if (pending.reader != null) {
            readers.remove(pending.reader);
            pending.reader.changes.close();
            pending.reader = null;
        }
    }

    private void closeIdleReaders() {
        final long nowNs = clock.nanoTime();
        for (int i = readers.size() - 1; i >= 0; i--) {
            final Reader reader = readers.get(i);
            if (!reader.isInUse && nowNs - reader.idleSinceNs > TimeUnit.SECONDS.toNanos(IDLE_S)) {
                readers.remove(i);
                reader.changes.close();
            }
        }
    }

    /** Closes the cursors, and sends the waiting clients to other members. */
    void clear(final String reason) {
        try {
            readers.forEach(reader -> reader.changes.close());
            waiting.forEach(pending -> pending.redirect(reason));
        } finally {
            readers.clear();
            waiting.clear();
        }
    }
}
