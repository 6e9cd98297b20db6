package io.cairn.engine.embedded;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable.Page;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.fsm.Limits;
import io.cairn.fsm.LiveState;
import io.cairn.fsm.StoredValue;
import io.cairn.fsm.jit.StackProbe;
import io.cairn.fsm.page.DamagedPageException;
import io.cairn.fsm.page.OptimisticCursor;
import io.cairn.fsm.page.OptimisticTree;
import io.cairn.fsm.page.PageMemory;

import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Serves reads from the {@link LiveState} on the caller's thread. Internal and thread-safe.
 *
 * <p>On a single node this is linearizable, because only committed entries are applied and each is published before its reply. On a cluster member
 * the caller must first wait for a read index. A read that conflicts with the writer is retried. If it keeps conflicting or is invalid, it is
 * declined, and the caller sends it through the pipeline, which produces all error statuses.
 *
 * @hidden
 */
public final class LocalReads {
    /** The sentinel result of a get that must go through the pipeline. Compared by identity. */
    static final byte[] DECLINED = LiveState.CONFLICT;

    private static final int GET_ATTEMPTS = 64;
    private static final int ROWS_ATTEMPTS = 8;
    /** A reader waits for the writer with spins and then parks, about 10 ms in all, which covers a writer that was descheduled within an entry. */
    private static final int WAIT_SPINS = 200;
    private static final int WAIT_PARKS = 100;
    private static final long PARK_NS = 50_000;
    private static final int EXPIRY_OFFSET = 1;
    /** A guard pins every cache frame read under it, so a scan opens a new guard after this many rows. */
    private static final int ROWS_PER_GUARD = 32;
    /** The stack needed to close a guard and start a prefetch. A cache miss probes the stack separately. */
    private static final int STACK_FRAMES = 5;

    private final Supplier<LiveState> states;
    private final boolean needsReadIndex;
    private final int pageBytesMax;
    private final LongAdder readCount;

    /** A page of rows, and the index of the last entry that it reflects. */
    record IndexedPage(long index, Page page) {
    }

    /**
     * Creates a reader.
     *
     * @param states supplies the live state, or null if there is none or the engine is not serving.
     * @param needsReadIndex true on a cluster member.
     * @param pageBytesMax the maximum length of a pipeline reply, so that local pages end at the same rows.
     * @param readCount incremented for each read served.
     */
    public LocalReads(final Supplier<LiveState> states, final boolean needsReadIndex, final int pageBytesMax, final LongAdder readCount) {
        this.states = states;
        this.needsReadIndex = needsReadIndex;
        this.pageBytesMax = pageBytesMax;
        this.readCount = readCount;
    }

    boolean isAvailable() {
        return states.get() != null;
    }

    /** Returns the live state, or null if there is none or the engine is not serving. */
    LiveState state() {
        return states.get();
    }

    void countRead() {
        readCount.increment();
    }

    boolean needsReadIndex() {
        return needsReadIndex;
    }

    /** Returns the value, null if the key is absent, or {@link #DECLINED}. Allocates only the value. */
    byte[] get(final int tableId, final byte[] key) {
        final LiveState state = states.get();
        if (state == null || !isValid(key)) {
            return DECLINED;
        }
        long version = state.version();
        for (int attempt = 0; attempt < GET_ATTEMPTS && version >= 0; attempt++) {
            final long timeMs = state.logTimeMs();
            final OptimisticTree tree = state.tree(tableId);
            if (tree == null) {
                break;
            }
            final byte[] buffered = state.bufferedValue(version, tableId, key);
            final byte[] value = buffered != null ? buffered : find(tree, version, key, timeMs, null);
            if (value != DECLINED) {
                readCount.increment();
                return value;
            }
            version = awaitNewer(state, version);
        }
        return DECLINED;
    }

    /**
     * Loads a key's pages into the cache before the key is written. Callers then wait for the disk in parallel, instead of serially on the Applier.
     * Does nothing if the whole state is in the cache.
     *
     * @param plainValue the value of a put without a time to live, or null. If such a put goes to the write buffer, its leaf is only prefetched.
     */
    void preload(final int tableId, final byte[] key, final byte[] plainValue) {
        final LiveState state = states.get();
        final OptimisticTree tree = state == null ? null : state.tree(tableId);
        if (tree != null && tree.arena().memory().mayMiss() && isValid(key)) {
            requireStack();
            tree.arena().memory().awaitFrames();
            final long version = state.version();
            final int guard = tree.arena().enter();
            try {
                if (version >= 0 && plainValue != null && state.wouldBuffer(key.length, plainValue.length)) {
                    tree.prefetch(version, key);
                } else if (version >= 0) {
                    tree.find(version, key);
                }
            } catch (final DamagedPageException ignore) {
                // The damage has been reported to the Applier, and the write will wait until the state is rebuilt.
            } finally {
                tree.arena().exit(guard);
            }
        }
    }

    /** Reads all keys from one version. Returns a row for each key, with null for an absent one, or null if the read is declined. */
    List<Row> rows(final int tableId, final List<byte[]> keys) {
        return read(tableId, key -> true, (state, tree, buffered, version, timeMs) -> {
            final List<Row> rows = new ArrayList<>(keys.size());
            final long[] expiryMs = new long[1];
            for (final byte[] key : keys) {
                final byte[] newer = buffered.get(key);
                expiryMs[0] = Long.MAX_VALUE;
                final byte[] value = newer != null ? newer.clone() : find(tree, version, key, timeMs, expiryMs);
                if (value == DECLINED) {
                    return null;
                }
                rows.add(value == null ? null : new Row(key, value, expiryMs[0]));
            }
            return rows;
        }, keys.stream().allMatch(key -> isValid(key)));
    }

    /** Reads as many rows of the range as fit in {@code bytesMax}, possibly none, from one version. Returns null if the read is declined. */
    IndexedPage page(final int tableId, final KeyRange range, final int bytesMax, final boolean withValues) {
        final int longestBound = Math.max(Math.max(range.prefix().length, range.after().length), Math.max(range.from().length, range.to().length));
        final KeyBounds bounds = KeyBounds.of(range);
        return read(tableId, bounds::contains, (state, tree, buffered, version, timeMs) -> {
            requireStack();
            final PageBuilder page = new PageBuilder(range, buffered, Math.min(bytesMax, pageBytesMax), withValues);
            try {
                return scan(tree, version, timeMs, bounds, range.isReversed(), page) ? new IndexedPage(state.indexOf(version), page.build()) : null;
            } catch (final DamagedPageException damaged) {
                return null;
            }
        }, longestBound <= Limits.KEY_BYTES_MAX);
    }

    @FunctionalInterface
    private interface Attempt<T> {
        /** Returns null if the read conflicted with the writer. */
        T read(LiveState state, OptimisticTree tree, NavigableMap<byte[], byte[]> buffered, long version, long timeMs);
    }

    private <T> T read(final int tableId, final Predicate<byte[]> isWanted, final Attempt<T> attempt, final boolean isValid) {
        final LiveState state = states.get();
        if (state == null || !isValid) {
            return null;
        }
        long version = state.version();
        for (int i = 0; i < ROWS_ATTEMPTS && version >= 0; i++) {
            final long timeMs = state.logTimeMs();
            final OptimisticTree tree = state.tree(tableId);
            if (tree == null) {
                break;
            }
            final NavigableMap<byte[], byte[]> buffered = state.bufferedRows(version, tableId, isWanted);
            final T result = buffered == null ? null : attempt.read(state, tree, buffered, version, timeMs);
            if (result != null) {
                readCount.increment();
                return result;
            }
            version = awaitNewer(state, version);
        }
        return null;
    }

    /** Adds the tree's rows to the page. Returns false if the scan conflicted with the writer. */
    private static boolean scan(
        final OptimisticTree tree, final long version, final long timeMs, final KeyBounds bounds, final boolean isReversed, final PageBuilder page) {
        final byte[] start = isReversed ? bounds.high() : bounds.low();
        final OptimisticCursor cursor = new OptimisticCursor(tree, version, isReversed);
        final long[] expiryMs = new long[1];
        long entry = OptimisticTree.ABSENT;
        for (boolean isFirst = true; isFirst || entry != OptimisticTree.ABSENT; isFirst = false) {
            tree.arena().memory().awaitFrames();
            final int guard = tree.arena().enter();
            try {
                entry = isFirst ? cursor.seek(start.length == 0 ? null : start) : entry;
                for (int row = 0; row < ROWS_PER_GUARD && entry != OptimisticTree.ABSENT; row++, entry = cursor.next()) {
                    final byte[] key = entry == OptimisticTree.CONFLICT ? null : tree.key(version, entry);
                    if (key == null) {
                        return false;
                    }
                    if (!(isReversed ? bounds.contains(key) : bounds.isBelowHigh(key))) {
                        return true;
                    }
                    final byte[] value = value(tree, version, entry, timeMs, expiryMs, page.hasValues());
                    if (value == DECLINED || value != null && !page.add(key, value, expiryMs[0])) {
                        return value != DECLINED;
                    }
                }
            } finally {
                tree.arena().exit(guard);
            }
        }
        return true;
    }

    private static void requireStack() {
        StackProbe.require(STACK_FRAMES, ThreadLocalRandom.current().nextInt());
    }

    /** Looks up a key. Declines on a damaged page, because the pipeline can wait for the state to be rebuilt. */
    private static byte[] find(final OptimisticTree tree, final long version, final byte[] key, final long timeMs, final long[] expiryOut) {
        final PageMemory memory = tree.arena().memory();
        memory.awaitFrames();
        final int[] abandoned = memory.abandonedGuards();
        final int guard = tree.arena().enter();
        try {
            return value(tree, version, tree.find(version, key), timeMs, expiryOut, true);
        } catch (final DamagedPageException damaged) {
            return DECLINED;
        } finally {
            try {
                tree.arena().exit(guard);
            } catch (final StackOverflowError overflow) {
                // The stack has no room for a method call, so count the guard as abandoned inline. An open guard would stop the cache from reusing
                // frames.
                if (guard > 0) {
                    synchronized (abandoned) {
                        abandoned[guard]++;
                    }
                }
                throw overflow;
            }
        }
    }

    /**
     * Decodes a {@link StoredValue}.
     *
     * @param expiryOut receives the expiry time; may be null.
     * @param isCopied false to return an empty array in place of the value.
     * @return the value, null if it is absent or expired, or {@link #DECLINED} on a conflict.
     */
    private static byte[] value(
        final OptimisticTree tree, final long version, final long entry, final long timeMs, final long[] expiryOut, final boolean isCopied) {
        if (entry < 0) {
            return entry == OptimisticTree.ABSENT ? null : DECLINED;
        }
        final long form = tree.valueField(version, entry, 0, false);
        final long expiryMs = form == StoredValue.PLAIN ? Long.MAX_VALUE : form < 0 ? form : tree.valueField(version, entry, EXPIRY_OFFSET, true);
        if (expiryMs < 0) {
            return DECLINED;
        }
        if (form != StoredValue.PLAIN && expiryMs <= timeMs) {
            return null;
        }
        if (expiryOut != null) {
            expiryOut[0] = expiryMs;
        }
        if (!isCopied) {
            return PageBuilder.NO_VALUE;
        }
        final byte[] value = tree.value(version, entry, form == StoredValue.PLAIN ? StoredValue.PLAIN_HEADER : StoredValue.EXPIRING_HEADER);
        return value == null ? DECLINED : value;
    }

    private static boolean isValid(final byte[] key) {
        return key.length > 0 && key.length <= Limits.KEY_BYTES_MAX;
    }

    /** Waits for the writer to finish the current entry, which involves no I/O. Returns the new version, or a negative number to give up. */
    private static long awaitNewer(final LiveState state, final long version) {
        for (int step = 0; step < WAIT_SPINS + WAIT_PARKS; step++) {
            final long newer = state.version();
            if (newer != version) {
                return newer;
            }
            // On a busy core a yield would give away a whole time slice, and the next batch would have begun by then.
            if (step < WAIT_SPINS) {
                Thread.onSpinWait();
            } else {
                LockSupport.parkNanos(PARK_NS);
            }
        }
        return -1;
    }
}
