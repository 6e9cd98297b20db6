package io.cairn.fsm.kv;

import io.cairn.fsm.KeyValueCommands;
import io.cairn.fsm.page.OptimisticCursor;
import io.cairn.fsm.page.OptimisticTree;
import io.cairn.fsm.page.PageVersions;
import io.cairn.fsm.page.Tables;
import org.agrona.MutableDirectBuffer;
import org.agrona.collections.Int2ObjectHashMap;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Lets any number of threads read the latest applied key-value state without locks or pins. {@link PageVersions} describes the optimistic read
 * protocol. A reader must read in this order: {@link #version()}, {@link #logTimeMs()}, the buffered puts at that version, and finally the trees.
 *
 * <p>The log time and the set of tables may come from a later entry than the version. This is safe because both are stored after that entry's
 * changes. A read that passes validation accessed nothing that changed in between, so its result is also correct as of the later entry. A read that
 * starts from the root of a {@linkplain #isFrozen() frozen} version has that version's own time and tables.
 */
public final class LiveState {
    /** Returned by {@link #bufferedValue} if a concurrent write invalidated the read. Compare it by identity. */
    public static final byte[] CONFLICT = new byte[0];

    /**
     * A version is the log index shifted left by this amount, which leaves room for the versions that write buffer flushes publish between two
     * entries.
     */
    private static final int BUFFERED_VERSION_SHIFT = Integer.numberOfTrailingZeros(2 * WriteBuffer.CAPACITY);

    /** The write buffer, or null if puts go directly to the trees. Without a buffer, a version equals a log index. */
    public final WriteBuffer buffer;
    public final PageVersions versions;

    private final int versionShift;
    private final Tables tables;
    private final OptimisticTree defaultTree;
    private volatile Int2ObjectHashMap<OptimisticTree> namedTrees;
    /** The {@link ExpiryIndex}, or null if the state has none. */
    private volatile OptimisticTree expiries;
    private volatile long logTimeMs;
    /** The Applier compares this field and {@code nextTableId} with the current tables to detect that a table was created or dropped. */
    private int tableCount;
    private int nextTableId;

    public LiveState(final Tables tables, final long index, final long timestampMs, final boolean isBuffered) {
        this.tables = tables;
        versionShift = isBuffered ? BUFFERED_VERSION_SHIFT : 0;
        versions = new PageVersions(tables.arena(), index << versionShift);
        buffer = isBuffered ? new WriteBuffer(tables.arena(), versions) : null;
        defaultTree = OptimisticTree.of(tables.table(UserTables.DEFAULT_TABLE_NAME));
        logTimeMs = timestampMs;
        publishTables();
    }

    public void publish(final long index, final long timestampMs) {
        if (tables.tableCount() != tableCount || tables.nextTableId() != nextTableId) {
            publishTables();
        }
        if (timestampMs != logTimeMs) {
            logTimeMs = timestampMs;
        }
        versions.publish(index << versionShift);
    }

    private void publishTables() {
        // New tables have higher ids than all old ones, so a drop would have moved one of them into the old positions, or shortened the list.
        final boolean keepsAll = tableCount > 0 && tables.tableCount() >= tableCount && tables.tableIdAt(tableCount - 1) < nextTableId;
        final Int2ObjectHashMap<OptimisticTree> trees = keepsAll ? new Int2ObjectHashMap<>(namedTrees) : new Int2ObjectHashMap<>();
        for (int position = keepsAll ? tableCount : 0; position < tables.tableCount(); position++) {
            final int tableId = tables.tableIdAt(position);
            addTree(trees, tableId, tables.name(tableId));
        }
        tableCount = tables.tableCount();
        nextTableId = tables.nextTableId();
        namedTrees = trees;
    }

    private void addTree(final Int2ObjectHashMap<OptimisticTree> trees, final int tableId, final String name) {
        if (!UserTables.isReserved(name) && !UserTables.DEFAULT_TABLE_NAME.equals(name)) {
            trees.put(tableId, OptimisticTree.of(tables.table(tableId)));
        } else if (UserTables.EXPIRIES_TABLE_NAME.equals(name)) {
            expiries = OptimisticTree.of(tables.table(tableId));
        }
    }

    /** Returns the index of the last applied entry, or a negative number once the state is closed. */
    public long index() {
        return indexOf(version());
    }

    /** Returns the latest published version, at which a read should start, or a negative number once the state is closed. */
    public long version() {
        return versions.published();
    }

    /** Returns true while a long entry is applied, and the latest version is kept unchanged for readers. */
    public boolean isFrozen() {
        return versions.isFrozenAt(version());
    }

    /** Returns true if a read has overlapped a change since the last call. Applier thread only. */
    public boolean pollReaderMet() {
        return versions.pollReaderMet();
    }

    /** Returns the index of the last log entry that a {@linkplain #version() version} includes. */
    public long indexOf(final long version) {
        return version >> versionShift;
    }

    /**
     * Looks up a key in the write buffer as of a version. Buffered values never expire.
     *
     * @return the value; null if the key is not buffered and must be read from the tree; or {@link #CONFLICT}.
     */
    public byte[] bufferedValue(final long version, final int tableId, final byte[] key) {
        return buffer == null ? null : buffer.value(version, tableId, key);
    }

    /**
     * Like {@link #bufferedValue}, for a key at the start of an array. Copies the value into a part of a buffer, if it fits.
     *
     * @return the value's length; {@link OptimisticTree#ABSENT} if the key must be read from the tree; or {@link OptimisticTree#CONFLICT}.
     */
    public int copyBufferedValue(
        final long version, final int tableId, final byte[] key, final int keyLength, final MutableDirectBuffer target, final int offset,
        final int capacity) {
        Objects.checkIndex(keyLength, key.length + 1);
        return buffer == null ? OptimisticTree.ABSENT : buffer.copyValue(version, tableId, key, keyLength, target, offset, capacity);
    }

    /** Returns false if the key is not in the write buffer as of a version, so that the tree alone determines its value. Does not allocate. */
    public boolean mayBeBuffered(final long version, final int tableId, final byte[] key) {
        return buffer != null && buffer.mayContain(version, tableId, key);
    }

    /**
     * Returns a table's buffered puts as of a version, in ascending key order. They take precedence over the rows in the tree.
     *
     * @param isWanted selects the keys to include.
     * @return null if a concurrent write invalidated the read.
     */
    public NavigableMap<byte[], byte[]> bufferedRows(final long version, final int tableId, final Predicate<byte[]> isWanted) {
        return buffer == null ? new TreeMap<>(Arrays::compareUnsigned) : buffer.rows(version, tableId, isWanted);
    }

    /** Returns true if a put of this size, without a TTL, would probably go to the write buffer and so complete without reading its leaf. */
    public boolean wouldBuffer(final int keyLength, final int valueLength) {
        return buffer != null && buffer.fitsSlot(keyLength, valueLength);
    }

    /** Returns the current log time. Readers must treat keys that expire at or before this time as absent. */
    public long logTimeMs() {
        return logTimeMs;
    }

    /**
     * Returns the earliest expiry time of any stored key as of a version, or less; {@link Long#MAX_VALUE} if none expires; or a negative number after
     * a conflict. The caller must hold a guard.
     */
    public long firstExpiryMs(final long version) {
        final OptimisticTree index = expiries;
        final long entry = index == null ? OptimisticTree.ABSENT : new OptimisticCursor(index, version, false).seek(null);
        if (entry == OptimisticTree.ABSENT) {
            return Long.MAX_VALUE;
        }
        final byte[] key = entry == OptimisticTree.CONFLICT ? null : index.key(version, entry);
        return key == null ? OptimisticTree.CONFLICT : ByteBuffer.wrap(key).getLong();
    }

    /** Returns the tree of a user table, whose values are {@link io.cairn.fsm.command.StoredValue}s, or null if the table does not exist. */
    public OptimisticTree tree(final int tableId) {
        return tableId == KeyValueCommands.DEFAULT_TABLE ? defaultTree : namedTrees.get(tableId);
    }
}
