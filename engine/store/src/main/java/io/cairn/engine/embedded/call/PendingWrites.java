package io.cairn.engine.embedded.call;

import io.cairn.fsm.command.CommandChanges;
import org.agrona.BufferUtil;
import org.agrona.DirectBuffer;
import org.agrona.UnsafeApi;
import org.agrona.collections.LongArrayList;

import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Knows which keys and tables the asynchronous writes of one store may still change, so that only the reads of those wait for them. Thread-safe and
 * lock-free.
 *
 * <p>A write is described by <i>marks</i>, which are hashes of its store, tables and keys. They are added before the write is sent, and so before its
 * call returns. They are removed after its reply, which follows the publication of its entry. All accesses are volatile. A read that begins after the
 * call has returned, on any thread, therefore finds the marks and queues behind the write, or misses one because the write is already visible. The
 * read must ask before it chooses a version or a read index. A collision of hashes only makes a read wait needlessly.
 */
public final class PendingWrites {
    /** The kinds of marks, in their top two bits: a key, a table of which some keys change, and a table or store in which anything may change. */
    private static final int KEY = 0;
    private static final int PART = 1;
    private static final int WHOLE = 2;
    private static final int KIND_SHIFT = Long.SIZE - 2;
    private static final int ALL_TABLES = -1;
    /** The further keys of a batch mark their whole tables, so that a few large batches do not fill the set of keys. */
    private static final int BATCH_MARKS_MAX = 256;
    private static final long MULTIPLIER = 0x9E3779B97F4A7C15L;

    private final PaddedCounter count = new PaddedCounter();
    private final Sets sets;
    private final long storeSeed;

    /** The marks of all stores of a group, by kind. They take no memory until the first asynchronous write. */
    static final class Sets {
        private static final int KEYS_MIN = 1 << 10;
        private static final int KEYS_MAX = 1 << 16;
        private static final int TABLES = 64;

        private final AtomicReference<HashCounts[]> byKind = new AtomicReference<>();
        private final AtomicLong storeCount = new AtomicLong();

        /** Must precede {@link PendingWrites#add}, which cannot fail afterwards. */
        void allocate(final int inFlightMax) {
            if (byKind.get() == null) {
                final HashCounts keys = new HashCounts(Math.max(KEYS_MIN, Math.min(inFlightMax, KEYS_MAX)));
                byKind.compareAndSet(null, new HashCounts[] {keys, new HashCounts(TABLES), new HashCounts(TABLES)});
            }
        }

        private HashCounts of(final long mark) {
            return byKind.get()[(int)(mark >>> KIND_SHIFT)];
        }
    }

    PendingWrites(final Sets sets) {
        this.sets = sets;
        storeSeed = mix(sets.storeCount.incrementAndGet());
    }

    public long[] marksOfKey(final int tableId, final byte[] key) {
        return new long[] {keyMark(tableId, key, key.length), tableMark(PART, tableId)};
    }

    public long[] marksOfTable(final int tableId) {
        return new long[] {tableMark(WHOLE, tableId)};
    }

    /** Returns the marks of a write that may change anything, including the set of tables. */
    long[] marksOfStore() {
        return marksOfTable(ALL_TABLES);
    }

    public long[] marksOfBatch(final DirectBuffer batch, final int length) {
        final CommandChanges changes = new CommandChanges().wrap(batch, 0, length);
        if (!changes.isDecoded()) {
            return marksOfStore();
        }
        final LongArrayList marks = new LongArrayList();
        long lastTableMark = 0;
        while (changes.next()) {
            final boolean marksKey = changes.kind() != CommandChanges.Kind.DELETE_RANGE && marks.size() < BATCH_MARKS_MAX;
            if (marksKey) {
                marks.addLong(keyMark(changes.tableId(), changes.key().toArray(), changes.key().length()));
            }
            final long tableMark = tableMark(marksKey ? PART : WHOLE, changes.tableId());
            if (tableMark != lastTableMark) {
                marks.addLong(tableMark);
                lastTableMark = tableMark;
            }
        }
        return marks.toLongArray();
    }

    /** Records a write. Replaces the hash in each mark with its cell, so that {@link #remove} need not search. Neither method allocates. */
    void add(final long[] marks) {
        count.increment();
        for (int i = 0; i < marks.length; i++) {
            marks[i] = marks[i] >>> KIND_SHIFT << KIND_SHIFT | sets.of(marks[i]).add(marks[i]);
        }
    }

    void remove(final long[] added) {
        for (final long mark : added) {
            sets.of(mark).remove((int)mark);
        }
        count.decrement();
    }

    public boolean mayChangeAnything() {
        return count.get() != 0;
    }

    public boolean mayChangeTableNames() {
        return mayChangeAnything() && has(tableMark(WHOLE, ALL_TABLES));
    }

    public boolean mayChangeTable(final int tableId) {
        return mayChangeAnything() && (has(tableMark(PART, tableId)) || hasWhole(tableId));
    }

    public boolean mayChangeKey(final int tableId, final byte[] key) {
        return mayChangeKey(tableId, key, key.length);
    }

    /** @param key holds the key at its start. */
    public boolean mayChangeKey(final int tableId, final byte[] key, final int keyLength) {
        return mayChangeAnything() && (hasKey(tableId, key, keyLength) || hasWhole(tableId));
    }

    public boolean mayChangeKeys(final int tableId, final List<byte[]> keys) {
        return mayChangeTable(tableId) && (hasWhole(tableId) || keys.stream().anyMatch(key -> hasKey(tableId, key, key.length)));
    }

    /** Checks the table too, so that the writes of other tables and stores do not matter even if they have filled the set of keys. */
    private boolean hasKey(final int tableId, final byte[] key, final int keyLength) {
        return has(keyMark(tableId, key, keyLength)) && has(tableMark(PART, tableId));
    }

    private boolean hasWhole(final int tableId) {
        return has(tableMark(WHOLE, tableId)) || has(tableMark(WHOLE, ALL_TABLES));
    }

    private boolean has(final long mark) {
        return sets.of(mark).mayContain(mark);
    }

    private long tableMark(final int kind, final int tableId) {
        return mark(kind, storeSeed + tableId);
    }

    private long keyMark(final int tableId, final byte[] key, final int keyLength) {
        long hash = mix(storeSeed + ((long)keyLength << Integer.SIZE) + tableId);
        int at = 0;
        for (; at <= keyLength - Long.BYTES; at += Long.BYTES) {
            hash = mix(hash ^ UnsafeApi.getLongUnaligned(key, BufferUtil.ARRAY_BASE_OFFSET + at));
        }
        for (; at < keyLength; at++) {
            hash = Long.rotateLeft(hash, Byte.SIZE) ^ key[at] & 0xFF;
        }
        return mark(KEY, hash);
    }

    private static long mark(final int kind, final long hash) {
        return (long)kind << KIND_SHIFT | mix(hash) >>> Long.SIZE - KIND_SHIFT;
    }

    private static long mix(final long value) {
        final long product = (value ^ value >>> Integer.SIZE) * MULTIPLIER;
        return product ^ product >>> Integer.SIZE;
    }
}
