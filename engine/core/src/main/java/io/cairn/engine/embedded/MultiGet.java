package io.cairn.engine.embedded;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.embedded.call.Call;
import io.cairn.engine.embedded.pinned.PinnedReads;
import io.cairn.engine.transaction.port.ReadSpan;
import io.cairn.engine.transaction.port.Table;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.KeyValueReplies;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Reads many keys of one table, in groups that each fit in one query. Each group is read from one version. If its values need several replies and the
 * state changes between them, the group and all later keys are read from a pinned version. If no version can be pinned, the group is read again until
 * its replies agree. Different threads may use an instance, but only one at a time.
 */
final class MultiGet {
    static final int KEYS_MAX = Table.KEYS_PER_QUERY_MAX;

    private static final int KEY_BYTES_MAX = 32 * 1_024;
    private static final int REREADS_MAX = 64;

    private final EmbeddedTable table;
    private final List<byte[]> keys;
    private final Row[] rows;
    private int groupStart;
    private int groupEnd;
    private ReadSpan groupSpan = new ReadSpan();
    private boolean canPin = true;

    /** The caller must not modify the keys afterwards. */
    MultiGet(final EmbeddedTable table, final List<byte[]> keys) {
        this.table = table;
        this.keys = keys;
        rows = new Row[keys.size()];
    }

    /** Reads all keys. The future completes with a row for each key, or null for an absent one. */
    CompletableFuture<List<Row>> read() {
        return readFrom(0).thenApply(end -> Arrays.asList(rows));
    }

    /** Like {@link #read}, but blocks and may mix versions. The span records the versions that were read. */
    List<Row> readLive(final ReadSpan span) {
        int next = 0;
        while (next < keys.size()) {
            final int until = endOfQuery(next);
            next = table.await(table.queryRows(keys.subList(next, until), decoder(next, until, span)));
        }
        return Arrays.asList(rows);
    }

    private Call.Decoder<Integer> decoder(final int from, final int until, final ReadSpan span) {
        return (status, index, answer) -> {
            // Concurrent parts may be decoded by different threads, on two connections.
            synchronized (span) {
                span.add(index);
            }
            return storeRows(answer, from, until);
        };
    }

    private CompletableFuture<Integer> readFrom(final int from) {
        CompletableFuture<Integer> next = CompletableFuture.completedFuture(from);
        // Loop over replies that are already complete, because thenCompose would recurse and could overflow the stack.
        while (next.isDone() && !next.isCompletedExceptionally()) {
            if (!groupSpan.isOneVersion()) {
                return next.thenApply(ignore -> reread()).thenCompose(this::readFrom);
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
            next = table.queryRows(keys.subList(first, groupEnd), decoder(first, groupEnd, groupSpan));
        }
        return next.thenCompose(this::readFrom);
    }

    /**
     * Reads the current group again from one version, and returns the position of the next key to read. It blocks, which is safe for an asynchronous
     * call because it then runs as a callback.
     */
    private int reread() {
        groupSpan = new ReadSpan();
        if (canPin && table.readBriefly(this::readPinned) != null) {
            return keys.size();
        }
        canPin = false;
        Arrays.fill(rows, groupStart, rows.length, null);
        return rereadLive();
    }

    /** Reads the current group and all later keys from a pinned version, blocking. Returns all rows. */
    List<Row> readPinned(final PinnedReads pinned) {
        Arrays.fill(rows, groupStart, rows.length, null);
        int next = groupStart;
        while (next < keys.size()) {
            final int until = endOfQuery(next);
            next = storeRows(pinned.rows(table.id(), keys.subList(next, until)), next, until);
        }
        return Arrays.asList(rows);
    }

    /** Splits the group into parts that each fit in one reply, and sends them all at once so that a write is unlikely to fall between them. */
    private int rereadLive() {
        List<Integer> bounds = List.of(groupStart, groupEnd);
        for (int count = 0; count < REREADS_MAX; count++) {
            Arrays.fill(rows, groupStart, groupEnd, null);
            final ReadSpan span = new ReadSpan();
            final List<CompletableFuture<Integer>> parts = new ArrayList<>();
            for (int i = 1; i < bounds.size(); i++) {
                parts.add(table.queryRowsAsync(keys.subList(bounds.get(i - 1), bounds.get(i)), decoder(bounds.get(i - 1), bounds.get(i), span)));
            }
            parts.forEach(table::await);
            final List<Integer> finer = new ArrayList<>(List.of(groupStart));
            for (int i = 1; i < bounds.size(); i++) {
                final int until = bounds.get(i);
                for (int next = parts.get(i - 1).join(); next < until;) {
                    finer.add(next);
                    next = table.await(table.queryRows(keys.subList(next, until), decoder(next, until, span)));
                }
                finer.add(until);
            }
            if (span.isOneVersion()) {
                return groupEnd;
            }
            bounds = finer;
        }
        // Unlike a brief version, this one waits until the client has room for it.
        try (PinnedReads pinned = table.tryPin()) {
            if (pinned != null) {
                readPinned(pinned);
                return keys.size();
            }
        }
        throw new KeyValueException(ReplyStatus.UNAVAILABLE, "writes came between the replies to a multiGet " + REREADS_MAX +
            " times, and no member could pin a version for it; ask for fewer keys at once");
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
     * Stores the rows of a reply, which has them in request order and omits absent keys.
     *
     * @return the position of the next key to read; less than {@code until} if the reply was full.
     */
    private int storeRows(final KeyValueReplies answer, final int from, final int until) {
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
