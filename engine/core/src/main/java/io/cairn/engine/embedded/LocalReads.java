package io.cairn.engine.embedded;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable.Page;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.fsm.KeyValueReplies;
import io.cairn.fsm.Limits;
import io.cairn.fsm.LiveState;
import io.cairn.fsm.StoredValue;
import io.cairn.fsm.page.DamagedPageException;
import io.cairn.fsm.page.OptimisticCursor;
import io.cairn.fsm.page.OptimisticTree;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;

/**
 * Answers reads from the {@link LiveState} on the caller's thread. Internal. Any thread.
 * <p>
 * On a single node this is linearizable: only committed entries are applied, and each is published before its reply. On a member the caller must
 * first wait for a read index. A read that conflicts with the writer is retried. If it keeps conflicting, or is invalid, it is declined, and the
 * caller sends it through the pipeline, which is the one place that produces errors.
 */
public final class LocalReads {
    /** The result of a get that is left to the pipeline. Compared by identity. */
    static final byte[] DECLINED = new byte[0];

    private static final int GET_ATTEMPTS = 64;
    private static final int ROWS_ATTEMPTS = 8;
    /** In steps of {@link Backoff}: about 10 ms, enough for a writer that lost its core in the middle of an entry. */
    private static final int WAIT_STEPS_MAX = 500;
    private static final int EXPIRY_OFFSET = 1;

    private final Supplier<LiveState> states;
    private final boolean needsReadIndex;
    private final int pageBytesMax;
    private final LongAdder answered;

    /** A page and the last entry that it includes. */
    record IndexedPage(long index, Page page) {
    }

    /**
     * @param states         gives the live state; null if there is none or the engine does not serve.
     * @param needsReadIndex true on a member of a cluster.
     * @param pageBytesMax   length of the longest reply of the pipeline, so that pages end at the same rows.
     * @param answered       counts the reads.
     */
    public LocalReads(final Supplier<LiveState> states, final boolean needsReadIndex, final int pageBytesMax, final LongAdder answered) {
        this.states = states;
        this.needsReadIndex = needsReadIndex;
        this.pageBytesMax = pageBytesMax;
        this.answered = answered;
    }

    boolean isAvailable() {
        return states.get() != null;
    }

    boolean needsReadIndex() {
        return needsReadIndex;
    }

    /** @return the value, null if there is none, or {@link #DECLINED}. Allocates only the value. */
    byte[] get(final int tableId, final byte[] key) {
        final LiveState state = states.get();
        if (state == null || !isValid(key)) {
            return DECLINED;
        }
        long index = state.index();
        for (int attempt = 0; attempt < GET_ATTEMPTS && index >= 0; attempt++) {
            final long timeMs = state.logTimeMs();
            final OptimisticTree tree = state.tree(tableId);
            if (tree == null) {
                break;
            }
            final byte[] value = find(tree, index, key, timeMs, null);
            if (value != DECLINED) {
                answered.increment();
                return value;
            }
            index = awaitNewer(state, index);
        }
        return DECLINED;
    }

    /**
     * Brings the pages of a key into the cache before it is written. Callers then wait for the disk side by side, instead of one after the other on
     * the Applier. Does nothing where the state fits into the cache.
     */
    void preload(final int tableId, final byte[] key) {
        final LiveState state = states.get();
        final OptimisticTree tree = state == null ? null : state.tree(tableId);
        if (tree != null && tree.arena().memory().exceedsCache() && isValid(key)) {
            final long index = state.index();
            final int guard = tree.arena().enter();
            try {
                if (index >= 0) {
                    tree.find(index, key);
                }
            } catch (final DamagedPageException ignore) {
                // The Applier has been told, and the write waits for the state to be rebuilt.
            } finally {
                tree.arena().exit(guard);
            }
        }
    }

    /** @return a row for each key, null for one that is absent, all of one moment; null if declined. */
    List<Row> rows(final int tableId, final List<byte[]> keys) {
        return read(tableId, (tree, index, timeMs) -> {
            final List<Row> rows = new ArrayList<>(keys.size());
            final long[] expiryMs = new long[1];
            for (final byte[] key : keys) {
                final byte[] value = find(tree, index, key, timeMs, expiryMs);
                if (value == DECLINED) {
                    return null;
                }
                rows.add(value == null ? null : new Row(key, value, expiryMs[0]));
            }
            return rows;
        }, keys.stream().allMatch(key -> isValid(key)));
    }

    /** @return the first rows of the range that fit the length, possibly none, all of one moment; null if declined. */
    IndexedPage page(final int tableId, final KeyRange range, final int bytesMax) {
        final int longestBound = Math.max(Math.max(range.prefix().length, range.after().length), Math.max(range.from().length, range.to().length));
        return read(tableId, (tree, index, timeMs) -> {
            final int guard = tree.arena().enter();
            try {
                final Page page = scan(tree, index, timeMs, range, Math.min(bytesMax, pageBytesMax));
                return page == null ? null : new IndexedPage(index, page);
            } catch (final DamagedPageException damaged) {
                return null;
            } finally {
                tree.arena().exit(guard);
            }
        }, longestBound <= Limits.KEY_BYTES_MAX);
    }

    @FunctionalInterface
    private interface Attempt<T> {
        /** @return null on a conflict. */
        T read(OptimisticTree tree, long index, long timeMs);
    }

    private <T> T read(final int tableId, final Attempt<T> attempt, final boolean isValid) {
        final LiveState state = states.get();
        if (state == null || !isValid) {
            return null;
        }
        long index = state.index();
        for (int i = 0; i < ROWS_ATTEMPTS && index >= 0; i++) {
            final long timeMs = state.logTimeMs();
            final OptimisticTree tree = state.tree(tableId);
            if (tree == null) {
                break;
            }
            final T result = attempt.read(tree, index, timeMs);
            if (result != null) {
                answered.increment();
                return result;
            }
            index = awaitNewer(state, index);
        }
        return null;
    }

    private static Page scan(final OptimisticTree tree, final long index, final long timeMs, final KeyRange range, final int bytesMax) {
        final KeyBounds bounds = KeyBounds.of(range);
        final boolean isReversed = range.isReversed();
        final byte[] start = isReversed ? bounds.high() : bounds.low();
        final int rowsMax = range.limit() == KeyRange.UNLIMITED ? Integer.MAX_VALUE : range.limit();
        final OptimisticCursor cursor = new OptimisticCursor(tree, index, isReversed);
        final List<Row> rows = new ArrayList<>(Math.min(rowsMax, 64));
        final long[] expiryMs = new long[1];
        long length = KeyValueReplies.ROWS_HEADER;
        for (long entry = cursor.seek(start.length == 0 ? null : start); entry != OptimisticTree.ABSENT; entry = cursor.next()) {
            final byte[] key = entry == OptimisticTree.CONFLICT ? null : tree.key(index, entry);
            if (key == null) {
                return null;
            }
            if (!(isReversed ? bounds.contains(key) : bounds.isBelowHigh(key))) {
                break;
            }
            final byte[] value = value(tree, index, entry, timeMs, expiryMs);
            if (value == DECLINED) {
                return null;
            }
            if (value != null) {
                length += KeyValueReplies.ROW_HEADER + key.length + value.length;
                if (rows.size() == rowsMax || length > bytesMax) {
                    return new Page(rows, true);
                }
                rows.add(new Row(key, value, expiryMs[0]));
            }
        }
        return new Page(rows, false);
    }

    /** A damaged page is left to the pipeline, which waits for the state to be rebuilt. */
    private static byte[] find(final OptimisticTree tree, final long index, final byte[] key, final long timeMs, final long[] expiryOut) {
        final int guard = tree.arena().enter();
        try {
            return value(tree, index, tree.find(index, key), timeMs, expiryOut);
        } catch (final DamagedPageException damaged) {
            return DECLINED;
        } finally {
            tree.arena().exit(guard);
        }
    }

    /**
     * Decodes a {@link StoredValue}.
     *
     * @param expiryOut takes the expiry time, unless it is null.
     * @return the value, null if it is absent or has expired, {@link #DECLINED} on a conflict.
     */
    private static byte[] value(final OptimisticTree tree, final long index, final long entry, final long timeMs, final long[] expiryOut) {
        if (entry < 0) {
            return entry == OptimisticTree.ABSENT ? null : DECLINED;
        }
        final long form = tree.valueField(index, entry, 0, false);
        final long expiryMs = form == StoredValue.PLAIN ? Long.MAX_VALUE : form < 0 ? form : tree.valueField(index, entry, EXPIRY_OFFSET, true);
        if (expiryMs < 0) {
            return DECLINED;
        }
        if (form != StoredValue.PLAIN && expiryMs <= timeMs) {
            return null;
        }
        if (expiryOut != null) {
            expiryOut[0] = expiryMs;
        }
        final byte[] value = tree.value(index, entry, form == StoredValue.PLAIN ? StoredValue.PLAIN_HEADER : StoredValue.EXPIRING_HEADER);
        return value == null ? DECLINED : value;
    }

    private static boolean isValid(final byte[] key) {
        return key.length > 0 && key.length <= Limits.KEY_BYTES_MAX;
    }

    /** Waits for the entry that is being applied. That takes no I/O. @return a newer index, or a negative number to give up. */
    private static long awaitNewer(final LiveState state, final long index) {
        for (int step = 0; step < WAIT_STEPS_MAX; step = Backoff.pause(step)) {
            final long newer = state.index();
            if (newer != index) {
                return newer;
            }
        }
        return -1;
    }
}
