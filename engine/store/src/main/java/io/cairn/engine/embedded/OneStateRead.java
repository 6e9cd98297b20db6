package io.cairn.engine.embedded;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.embedded.RowsQuery.Part;
import io.cairn.engine.embedded.call.StoreCalls.FirstReply;
import io.cairn.engine.embedded.live.LiveReader;
import io.cairn.engine.embedded.pinned.PinnedReads;
import io.cairn.engine.transaction.port.ReadSpan;
import io.cairn.fsm.kv.LiveState;
import io.cairn.fsm.page.DamagedPageException;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.LongPredicate;
import java.util.function.Supplier;

/**
 * Reads all rows of a {@link RowsQuery} from one state, or fails. It takes the first of these ways that works:
 * <ol>
 * <li>An embedded scan reads its first part from the live state, and any rest through an iterator. If an entry has come between them, the iterator
 * reads all rows.</li>
 * <li>It reads the live state part by part. That is enough if there is one part, or if no entry is applied between them.</li>
 * <li>It reads all rows again from a pinned version.</li>
 * <li>If there is none, as with a custom machine or a member in invoker mode, it reads the live state again until the parts agree.</li>
 * <li>It waits until the client has room for a version.</li>
 * </ol>
 *
 * <p>Different threads may use an instance, but only one at a time.
 */
final class OneStateRead {
    /** No pass over the live state begins once all passes together have taken this many replies. */
    private static final int REREAD_REPLIES_MAX = 256;

    private final TableReads table;
    private final RowsQuery query;
    private final ReadSpan span = new ReadSpan();
    private final List<Row> rows = new ArrayList<>();

    private record Reply(long index, Part part) {
    }

    private OneStateRead(final TableReads table, final RowsQuery query) {
        this.table = table;
        this.query = query;
    }

    static CompletableFuture<List<Row>> read(final TableReads table, final RowsQuery query) {
        final OneStateRead read = new OneStateRead(table, query);
        return unwrapped(query.firstPart(table, read.span).thenCompose(read::continueAfterFirst));
    }

    /** Returns a future that fails with the cause itself, like that of a single query. */
    private static <T> CompletableFuture<T> unwrapped(final CompletableFuture<T> composed) {
        final CompletableFuture<T> result = new CompletableFuture<>();
        composed.whenComplete((value, failure) -> {
            if (failure == null) {
                result.complete(value);
            } else {
                result.completeExceptionally(failure instanceof CompletionException ? failure.getCause() : failure);
            }
        });
        return result;
    }

    private CompletableFuture<List<Row>> continueAfterFirst(final Part first) {
        if (first.rest() instanceof RangeScan rest && rest.withValues() && !table.group.isRemote() && table.calls.canReadBeside(table.isBlocking)) {
            return runLongRead(() -> iterateAfter(first.rows(), rest));
        }
        return continueAfter(first);
    }

    /** Runs a read that blocks, so that it holds up neither a callback thread nor a caller with a timeout. Invoker mode has only one thread. */
    private CompletableFuture<List<Row>> runLongRead(final Supplier<List<Row>> read) {
        final Supplier<CompletableFuture<List<Row>>> onThisThread = () -> CompletableFuture.completedFuture(read.get());
        return table.group.isInvoker ? onThisThread.get() :
            table.calls.readBeside(table.isBlocking, CompletableFuture.completedFuture(new FirstReply<>(0, null)), index -> read.get(), onThisThread);
    }

    private RowIterator iterate(final KeyRange range) {
        return IteratorRequest.iterate(table.blockingView, range);
    }

    /** If the iterator fails, queries give the status of the failure, await a rebuild, and follow a restore. */
    private List<Row> iterateAfter(final List<Row> first, final RangeScan rest) {
        try {
            try (RowIterator later = isAtFirstIndex() ? iterate(rest.unread().withLimit(KeyRange.UNLIMITED)) : null) {
                if (later != null && isAtFirstIndex()) {
                    rows.addAll(first);
                    return addRows(later, rest.range().rowsMax(), span::hadExpired);
                }
            }
            try (RowIterator all = iterate(rest.range())) {
                return addRows(all, Integer.MAX_VALUE, expiryMs -> false);
            }
        } catch (final KeyValueException | EngineException | DamagedPageException ex) {
            if (ex instanceof KeyValueException failure && failure.status() == ReplyStatus.UNKNOWN) {
                throw ex;
            }
            return readAgain();
        }
    }

    /** Returns true if no entry has been applied since the first part, so that an iterator that is already open has its version. */
    private boolean isAtFirstIndex() {
        final LiveReader reads = table.calls.localReads();
        final LiveState state = reads == null ? null : reads.state();
        return state != null && state.index() == span.firstIndex();
    }

    private List<Row> addRows(final RowIterator from, final int rowsMax, final LongPredicate isExpired) {
        while (rows.size() < rowsMax && from.hasNext()) {
            final Row row = from.next();
            if (!isExpired.test(row.expiryMs())) {
                rows.add(row);
            }
        }
        return rows;
    }

    private CompletableFuture<List<Row>> continueAfter(final Part first) {
        // Loop over parts that are already complete, because thenCompose would recurse and could overflow the stack.
        for (Part part = first; span.isOneVersion();) {
            rows.addAll(part.rows());
            if (part.rest() == null) {
                return CompletableFuture.completedFuture(rows);
            }
            final CompletableFuture<Part> next = part.rest().firstPart(table, span);
            if (!next.isDone() || next.isCompletedExceptionally()) {
                return next.thenCompose(this::continueAfter);
            }
            part = next.join();
        }
        return runLongRead(this::readAgain);
    }

    private List<Row> readAgain() {
        rows.clear();
        List<Row> read = table.versions.tryLongRead(table.readIndexes::toPin, this::readPinned);
        if (read == null) {
            read = tryReadLive();
        }
        if (read == null) {
            read = table.versions.tryRead(PinPurpose.READ, this::readPinned);
        }
        if (read == null) {
            throw new KeyValueException(ReplyStatus.UNAVAILABLE, "writes keep coming between the replies to a read of table '" + table.name +
                "', and no version can be pinned for it; read fewer rows at once, or use page");
        }
        return read;
    }

    private List<Row> readPinned(final PinnedReads pinned) {
        return query.allRows(pinned, table.id);
    }

    /** Each pass sends the queries of the one before all at once, so that a write is unlikely to fall between them. */
    private List<Row> tryReadLive() {
        List<RowsQuery> expected = List.of();
        for (int replies = 0; replies < REREAD_REPLIES_MAX; replies += expected.size()) {
            final List<RowsQuery> sent = expected;
            final List<CompletableFuture<Reply>> ahead = sent.stream().map(this::send).toList();
            final List<RowsQuery> asked = new ArrayList<>();
            final ReadSpan pass = new ReadSpan();
            final List<Row> read = query.allRows(next -> {
                final int at = asked.size();
                asked.add(next);
                final Reply reply = table.await(at < sent.size() && sent.get(at).equals(next) ? ahead.get(at) : send(next));
                pass.add(reply.index());
                return reply.part();
            });
            if (pass.isOneVersion()) {
                return read;
            }
            expected = asked;
        }
        return null;
    }

    private CompletableFuture<Reply> send(final RowsQuery part) {
        return table.queryAhead(part.request(table), (status, index, answer) -> new Reply(index, part.decode(answer)));
    }
}
