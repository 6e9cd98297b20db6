package io.cairn.engine.embedded;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.KeyValueReplies;

import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Many keys of one table, read in groups that fit one query. Each group is of one version: if its values need several replies and the state changes
 * between them, it and the keys after it are read from a pinned version. Each thread of the store in turn, one at a time.
 */
final class ManyKeys {
    static final int KEYS_MAX = 1_024;

    private static final int KEY_BYTES_MAX = 32 * 1_024;

    private final EmbeddedTable table;
    private final List<byte[]> keys;
    private final ReadSpan span;
    private final Row[] rows;
    private int groupStart;
    private int groupEnd;
    private ReadSpan groupSpan = new ReadSpan();

    /**
     * @param keys that nobody changes.
     * @param span takes the version of every reply of the live state.
     */
    ManyKeys(final EmbeddedTable table, final List<byte[]> keys, final ReadSpan span) {
        this.table = table;
        this.keys = keys;
        this.span = span;
        rows = new Row[keys.size()];
    }

    /** Asks for all of them; completes with a row for each, null for one that is not there. */
    CompletableFuture<List<Row>> read() {
        return readFrom(0).thenApply(end -> Arrays.asList(rows));
    }

    private CompletableFuture<Integer> readFrom(final int from) {
        CompletableFuture<Integer> next = CompletableFuture.completedFuture(from);
        // A loop for answers that are there already, where thenCompose would recurse.
        while (next.isDone() && !next.isCompletedExceptionally()) {
            if (!groupSpan.isOneVersion()) {
                return next.thenApply(ignore -> readPinned());
            }
            final int first = next.join();
            if (first == keys.size()) {
                return next;
            }
            if (first == groupEnd) {
                groupStart = first;
                groupEnd = endOfQuery(first);
                groupSpan = new ReadSpan();
            }
            final int until = groupEnd;
            next = table.query(out -> out.client().getMany(table.id(), keys.subList(first, until)), (status, index, answer) -> {
                span.add(index);
                groupSpan.add(index);
                return take(answer, first, until);
            });
        }
        return next.thenCompose(this::readFrom);
    }

    /** Blocks: for an asynchronous call this is a callback, which may. */
    private int readPinned() {
        Arrays.fill(rows, groupStart, rows.length, null);
        try (PinnedReads pinned = table.pin()) {
            int next = groupStart;
            while (next < keys.size()) {
                final int until = endOfQuery(next);
                next = take(pinned.rows(table.id(), keys.subList(next, until)), next, until);
            }
            return next;
        }
    }

    private int endOfQuery(final int from) {
        int bytes = keys.get(from).length;
        int until = from + 1;
        while (until < keys.size() && until - from < KEYS_MAX && bytes + keys.get(until).length <= KEY_BYTES_MAX) {
            bytes += keys.get(until).length;
            until++;
        }
        return until;
    }

    /**
     * Rows come in the order of the keys; a key without one is not there.
     *
     * @return the first key that is still to be asked for: the answer may have been full before.
     */
    private int take(final KeyValueReplies answer, final int from, final int until) {
        final boolean isFull = answer.hasMore();
        final Bytes bytes = new Bytes();
        int next = from;
        while (answer.nextRow()) {
            final byte[] key = answer.rowKey(bytes).toArray();
            while (next < until && !Arrays.equals(key, keys.get(next))) {
                next++;
            }
            if (next == until) {
                throw new KeyValueException(ApplyStatus.MALFORMED, "the answer has a key that was not asked for");
            }
            rows[next] = new Row(key, answer.rowValue(bytes).toArray(), answer.rowExpiryMs());
            next++;
        }
        return isFull ? next : until;
    }
}
