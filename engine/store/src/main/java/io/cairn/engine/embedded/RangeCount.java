package io.cairn.engine.embedded;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.embedded.call.StoreCalls.FirstReply;
import io.cairn.engine.embedded.live.LiveReader;
import io.cairn.engine.embedded.pinned.PinnedReads;
import io.cairn.engine.embedded.pinned.RangeQueries;
import io.cairn.engine.transaction.port.ReadSpan;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.ReadView;

import java.util.concurrent.CompletableFuture;

/**
 * Counts the keys of a range in one state, which it records in the span. It takes the first of these ways that works:
 * <ol>
 * <li>A remote table sends a query with a limit on its work, which the member answers like a get. The member declines if writes would be
 * delayed, as when many expired keys await eviction.</li>
 * <li>It runs the query without a limit on a pinned version.</li>
 * <li>If there is none, as in invoker mode or with a custom machine, it sends that query to the Applier.</li>
 * </ol>
 */
record RangeCount(TableReads table, KeyRange range, ReadSpan span) {
    /** Fewer lookups than one query of a multi-get may take. */
    private static final int REMOTE_WORK_MAX = 256;

    /** Counts for a caller that need not know the version. The size of a whole table is then usually at hand in the live state. */
    static CompletableFuture<Long> of(final TableReads table, final KeyRange range) {
        final LiveReader reads = RangeQueries.isUnbounded(range) && !table.isPending() ? table.calls.localReads() : null;
        final Long live = reads == null || reads.needsReadIndex() ? null : reads.count(table.id);
        return live != null ? table.calls.result(table.isBlocking, RangeQueries.limited(live, range)) :
            new RangeCount(table, range, new ReadSpan()).start();
    }

    CompletableFuture<Long> start() {
        if (!table.calls.canReadBeside(table.isBlocking)) {
            return askApplier();
        }
        final CompletableFuture<FirstReply<Long>> first = table.group.isRemote() ? askMember() :
            table.readIndexes.request(table.isBlocking, table.isPending());
        return table.calls.readBeside(table.isBlocking, first, new RangeCount(table.blockingView, range, span)::finish, this::askApplier);
    }

    private CompletableFuture<FirstReply<Long>> askMember() {
        return table.query(ReadRequests.count(table.id, range, REMOTE_WORK_MAX), (status, index, answer) ->
            new FirstReply<>(index, status == ApplyStatus.OK ? counted(answer.number(), index) : null));
    }

    private long finish(final long readIndex) {
        final Long count = table.versions.tryLongRead(() -> readIndex, this::readPinned);
        return count != null ? count : table.await(askApplier());
    }

    private Long readPinned(final PinnedReads pinned) {
        final long count = pinned.count(table.id, range);
        final ReadView view = pinned.version().view();
        if (view == null) {
            return counted(count, pinned.version().index());
        }
        span.addPinned(pinned.version().index(), view.logTimeMs());
        return count;
    }

    private CompletableFuture<Long> askApplier() {
        return table.query(ReadRequests.count(table.id, range, Long.MAX_VALUE), (status, index, answer) -> counted(answer.number(), index));
    }

    private Long counted(final long count, final long index) {
        span.add(index);
        return RangeQueries.limited(count, range);
    }
}
