package io.cairn.engine.embedded;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.embedded.RowsQuery.Part;
import io.cairn.engine.embedded.pinned.PinnedReads;
import io.cairn.engine.transaction.port.ReadSpan;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * Reads all rows of a {@link RowsQuery} from one state, or fails. It takes the first of these ways that works:
 * <ol>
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

    private final EmbeddedTable table;
    private final RowsQuery query;
    private final ReadSpan span = new ReadSpan();
    private final List<Row> rows = new ArrayList<>();

    private record Reply(long index, Part part) {
    }

    private OneStateRead(final EmbeddedTable table, final RowsQuery query) {
        this.table = table;
        this.query = query;
    }

    static CompletableFuture<List<Row>> read(final EmbeddedTable table, final RowsQuery query) {
        final OneStateRead read = new OneStateRead(table, query);
        return unwrapped(query.firstPart(table, read.span).thenCompose(read::continueAfter));
    }

    /** Returns a future that fails with the cause itself, like that of a single query. */
    static <T> CompletableFuture<T> unwrapped(final CompletableFuture<T> composed) {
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
        rows.clear();
        return table.runLongRead(this::readAgain);
    }

    private List<Row> readAgain() {
        List<Row> read = table.group().counting.tryReadPinned(table, table::indexToPin, this::readPinned);
        if (read == null) {
            read = tryReadLive();
        }
        if (read == null) {
            read = table.readPinned(table::indexToPin, this::readPinned);
        }
        if (read == null) {
            throw new KeyValueException(ReplyStatus.UNAVAILABLE, "writes keep coming between the replies to a read of table '" + table.name() +
                "', and no version can be pinned for it; read fewer rows at once, or use page");
        }
        return read;
    }

    private List<Row> readPinned(final PinnedReads pinned) {
        return query.allRows(pinned, table.id());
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
