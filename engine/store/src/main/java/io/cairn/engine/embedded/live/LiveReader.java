package io.cairn.engine.embedded.live;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable.Page;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.buffer.BufferParts;
import io.cairn.engine.transaction.KeyBounds;
import io.cairn.fsm.KeyValueCommands;
import io.cairn.fsm.Limits;
import io.cairn.fsm.jit.StackProbe;
import io.cairn.fsm.kv.LiveState;
import io.cairn.fsm.page.DamagedPageException;
import io.cairn.fsm.page.OptimisticTree;
import org.agrona.MutableDirectBuffer;

import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Serves reads from the {@link LiveState} on the caller's thread. Thread-safe.
 *
 * <p>On a single node this is linearizable, because only committed entries are applied and each is published before its reply. On a cluster member
 * the caller must first wait for a read index. A read that conflicts with the writer is retried. If it keeps conflicting or is invalid, it is
 * declined, and the caller sends it through the pipeline, which produces all error statuses.
 */
public final class LiveReader {
    /** The sentinel result of a get that must go through the pipeline. Compared by identity. */
    public static final byte[] DECLINED = LiveState.CONFLICT;
    /** The sentinel result of {@link #row} for an absent key. Compared by identity. */
    public static final Row NO_ROW = new Row(DECLINED, DECLINED, 0);
    public static final int NO_PLAIN_PUT = -1;

    private static final int GET_ATTEMPTS = 64;
    private static final int ROWS_ATTEMPTS = 32;
    /** A reader waits for the writer with spins and then parks, about 10 ms in all, which covers a writer that was descheduled within an entry. */
    private static final int WAIT_SPINS = 200;
    private static final int WAIT_PARKS = 100;
    private static final long PARK_NS = 50_000;
    /** The stack needed to close a guard and start a prefetch. A cache miss probes the stack separately. */
    private static final int STACK_FRAMES = 5;

    private final Supplier<LiveState> states;
    private final boolean needsReadIndex;
    private final int pageBytesMax;
    private final LongAdder readCount;
    /** True to decline what might wait for the disk. */
    private final boolean avoidsDisk;

    /** A page of rows, and the index of the last entry that it reflects. */
    public record IndexedPage(long index, Page page) {
    }

    /**
     * Creates a reader.
     *
     * @param states supplies the live state, or null if there is none or the engine is not serving.
     * @param needsReadIndex true on a cluster member.
     * @param pageBytesMax the maximum length of a pipeline reply, so that local pages end at the same rows.
     * @param readCount incremented for each read served.
     */
    public LiveReader(final Supplier<LiveState> states, final boolean needsReadIndex, final int pageBytesMax, final LongAdder readCount) {
        this.states = states;
        this.needsReadIndex = needsReadIndex;
        this.pageBytesMax = pageBytesMax;
        this.readCount = readCount;
        avoidsDisk = false;
    }

    private LiveReader(final LiveReader plain) {
        states = plain.states;
        needsReadIndex = plain.needsReadIndex;
        pageBytesMax = plain.pageBytesMax;
        readCount = plain.readCount;
        avoidsDisk = true;
    }

    /** Returns a reader for calls with a timeout, which could not leave a read from disk. Returns null if every read needs the pipeline anyway. */
    public LiveReader withoutDisk() {
        return needsReadIndex ? null : new LiveReader(this);
    }

    private boolean mustAvoidMisses(final OptimisticTree tree) {
        return avoidsDisk && tree.memory().mayMiss();
    }

    public boolean isAvailable() {
        return states.get() != null;
    }

    /** Returns the live state, or null if there is none or the engine is not serving. */
    public LiveState state() {
        return states.get();
    }

    void countRead() {
        readCount.increment();
    }

    public boolean needsReadIndex() {
        return needsReadIndex;
    }

    /** Returns the value, null if the key is absent, or {@link #DECLINED}. Allocates only the value. */
    public byte[] get(final int tableId, final byte[] key) {
        return get(tableId, key, null);
    }

    /** Returns the row, {@link #NO_ROW} if the key is absent, or null if the read is declined. */
    public Row row(final int tableId, final byte[] key) {
        final long[] expiryMs = new long[1];
        final byte[] value = get(tableId, key, expiryMs);
        return value == DECLINED ? null : value == null ? NO_ROW : new Row(key, value, expiryMs[0]);
    }

    /** @param expiryOut receives the expiry; may be null. */
    private byte[] get(final int tableId, final byte[] key, final long[] expiryOut) {
        final LiveState state = states.get();
        if (state == null || !isValid(key.length)) {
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
            if (buffered == null && mustAvoidMisses(tree)) {
                return expiryOut == null ? getIfCached(tree, version, key, timeMs) : DECLINED;
            }
            if (expiryOut != null) {
                expiryOut[0] = Long.MAX_VALUE;
            }
            final byte[] value = buffered != null ? buffered : LiveValues.find(tree, version, key, timeMs, expiryOut, null);
            if (value != DECLINED) {
                readCount.increment();
                return value;
            }
            version = awaitNewer(state, version);
        }
        return DECLINED;
    }

    /**
     * Like {@link #get}, for a valid key at the start of an array. Copies the value into a part of a buffer if it fits. It allocates only if it
     * must avoid the disk while the state exceeds the cache.
     *
     * @return the value's length, {@link OptimisticTree#ABSENT}, or {@link OptimisticTree#CONFLICT} if the read is declined.
     */
    public int copy(
        final int tableId, final byte[] key, final int keyLength, final MutableDirectBuffer target, final int offset, final int capacity) {
        final LiveState state = states.get();
        long version = state == null ? -1 : state.version();
        requireStack();
        for (int attempt = 0; attempt < GET_ATTEMPTS && version >= 0; attempt++) {
            final long timeMs = state.logTimeMs();
            final OptimisticTree tree = state.tree(tableId);
            if (tree == null) {
                break;
            }
            final int buffered = state.copyBufferedValue(version, tableId, key, keyLength, target, offset, capacity);
            if (buffered == OptimisticTree.ABSENT && mustAvoidMisses(tree)) {
                final byte[] value = getIfCached(tree, version, Arrays.copyOf(key, keyLength), timeMs);
                if (value == DECLINED) {
                    break;
                }
                return value == null ? OptimisticTree.ABSENT : BufferParts.fill(target, offset, capacity, value);
            }
            final int length =
                buffered != OptimisticTree.ABSENT ? buffered : LiveValues.copy(tree, version, key, keyLength, timeMs, target, offset, capacity);
            if (length != OptimisticTree.CONFLICT) {
                readCount.increment();
                return length;
            }
            version = awaitNewer(state, version);
        }
        return OptimisticTree.CONFLICT;
    }

    /** Tries once, because a missing page and a conflict look alike. */
    private byte[] getIfCached(final OptimisticTree tree, final long version, final byte[] key, final long timeMs) {
        requireStack();
        final byte[] value = LiveValues.findIfCached(tree, version, key, timeMs);
        if (value != DECLINED) {
            readCount.increment();
        }
        return value;
    }

    /**
     * Loads a key's pages into the cache before the key is written. Callers then wait for the disk in parallel, instead of serially on the Applier.
     * Does nothing if the whole state is in the cache.
     *
     * @param key holds the key at its start.
     * @param plainLength the length of the value of a put without a time to live, or {@link #NO_PLAIN_PUT}. If such a put goes to the write buffer,
     *     its leaf is only prefetched.
     */
    public void preload(final int tableId, final byte[] key, final int keyLength, final int plainLength) {
        final LiveState state = states.get();
        final OptimisticTree tree = state == null ? null : state.tree(tableId);
        if (tree != null && tree.memory().mayMiss() && !avoidsDisk && isValid(keyLength)) {
            requireStack();
            tree.memory().awaitFrames();
            final long version = state.version();
            final int guard = tree.memory().enter();
            try {
                if (version >= 0 && plainLength != NO_PLAIN_PUT && state.wouldBuffer(keyLength, plainLength)) {
                    tree.prefetch(version, key, keyLength);
                } else if (version >= 0) {
                    tree.findPart(version, key, keyLength);
                }
            } catch (final DamagedPageException ignore) {
                // The damage has been reported to the Applier, and the write will wait until the state is rebuilt.
            } finally {
                tree.memory().exit(guard);
            }
        }
    }

    /** Reads all keys from one version. Returns a row for each key, with null for an absent one, or null if the read is declined. */
    public List<Row> rows(final int tableId, final List<byte[]> keys) {
        for (final byte[] key : keys) {
            if (!isValid(key.length)) {
                return null;
            }
        }
        return read(tableId, key -> true, new LocalMultiGet(keys), true);
    }

    /** Reads as many rows of the range as fit in {@code bytesMax}, possibly none, from one version. Returns null if the read is declined. */
    public IndexedPage page(final int tableId, final KeyRange range, final int bytesMax, final boolean withValues) {
        final KeyBounds bounds = KeyBounds.of(range);
        final LocalScan scan = new LocalScan(range, bounds, Math.min(bytesMax, pageBytesMax), withValues);
        requireStack();
        try {
            return read(tableId, bounds::contains, scan, range.hasValidBounds());
        } catch (final DamagedPageException damaged) {
            return null;
        }
    }

    /** Reads the first page of a range that may be {@linkplain ShortRanges short}. Returns null if it cannot be, or if the read is declined. */
    public IndexedPage pageIfShort(final int tableId, final KeyRange range) {
        final LiveState state = states.get();
        final long version = state == null ? -1 : state.version();
        final OptimisticTree tree = version < 0 ? null : state.tree(tableId);
        if (tree == null || mustAvoidMisses(tree) || !range.hasValidBounds()) {
            return null;
        }
        final KeyBounds bounds = KeyBounds.of(range);
        requireStack();
        try {
            final boolean mayBeShort = ShortRanges.mayBeShort(tree, version, bounds);
            return mayBeShort ? read(tableId, bounds::contains, LocalScan.ofShortRange(range, bounds), true) : null;
        } catch (final DamagedPageException damaged) {
            return null;
        }
    }

    /** Returns true if expired keys wait to be evicted, or if the writer is changing the first keys that will expire. */
    public boolean mayHaveExpiredKeys() {
        final LiveState state = states.get();
        final OptimisticTree tree = state == null || avoidsDisk ? null : state.tree(KeyValueCommands.DEFAULT_TABLE);
        final long version = tree == null ? -1 : state.version();
        if (version < 0) {
            return false;
        }
        requireStack();
        final int guard = tree.memory().enter();
        try {
            return state.firstExpiryMs(version) <= state.logTimeMs();
        } catch (final DamagedPageException damaged) {
            return false;
        } finally {
            tree.memory().exit(guard);
        }
    }

    /** Returns the number of rows of a table, or null if the read is declined. */
    public Long count(final int tableId) {
        requireStack();
        try {
            return read(tableId, key -> true, new LocalCount(), true);
        } catch (final DamagedPageException damaged) {
            return null;
        }
    }

    private <T> T read(final int tableId, final Predicate<byte[]> isWanted, final ReadAttempt<T> attempt, final boolean isValid) {
        final LiveState state = states.get();
        if (state == null || !isValid) {
            return null;
        }
        long version = state.version();
        for (int i = 0; i < ROWS_ATTEMPTS && version >= 0; i++) {
            final long timeMs = state.logTimeMs();
            final OptimisticTree tree = state.tree(tableId);
            if (tree == null || mustAvoidMisses(tree)) {
                break;
            }
            final NavigableMap<byte[], byte[]> buffered = state.bufferedRows(version, tableId, isWanted);
            final T result = buffered == null ? null : attempt.read(state, tree, buffered, version, timeMs);
            if (result != null) {
                readCount.increment();
                return result;
            }
            if (attempt.isHopeless()) {
                break;
            }
            version = awaitNewer(state, version);
        }
        return null;
    }

    private static void requireStack() {
        StackProbe.require(STACK_FRAMES, ThreadLocalRandom.current().nextInt());
    }

    public static boolean isValid(final int keyLength) {
        return keyLength > 0 && keyLength <= Limits.KEY_BYTES_MAX;
    }

    /** Waits for the writer to finish an entry that changes pages in place. Returns the new version, or a negative number to give up. */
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
