package io.cairn.fsm;

import io.cairn.fsm.page.OptimisticTree;
import io.cairn.fsm.page.PageVersions;
import io.cairn.fsm.page.Tables;
import org.agrona.collections.Int2ObjectHashMap;

import java.util.Arrays;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * The newest applied key-value state, readable by any number of threads without locks or pins; {@link PageVersions} has the protocol. A reader
 * takes {@link #version()}, then {@link #logTimeMs()}, then reads the buffered puts at that version, and last the trees.
 * <p>
 * The time and the set of tables may be those of a later entry than the version. They are stored after that entry's changes, so a read that is
 * still valid touched nothing that changed in between, and its result is that of the later entry.
 */
public final class LiveState {
    /** What {@link #bufferedValue} answers if the writer interfered. Compared by identity. */
    public static final byte[] CONFLICT = new byte[0];

    /** Leaves room for the versions that flushes publish between two entries. */
    private static final int BUFFERED_VERSION_SHIFT = Integer.numberOfTrailingZeros(2 * WriteBuffer.CAPACITY);

    /** Null if puts go straight to their trees; a version is then an index. */
    final WriteBuffer buffer;

    private final int versionShift;
    private final Tables tables;
    private final PageVersions versions;
    private final OptimisticTree defaultTree;
    private volatile Int2ObjectHashMap<OptimisticTree> namedTrees;
    private volatile long logTimeMs;
    /** Owner of both: the Applier. One of them changes whenever a table is created or dropped. */
    private int tableCount;
    private int nextTableId;

    LiveState(final Tables tables, final long index, final long timestampMs, final boolean isBuffered) {
        this.tables = tables;
        versionShift = isBuffered ? BUFFERED_VERSION_SHIFT : 0;
        versions = new PageVersions(tables.arena(), index << versionShift);
        buffer = isBuffered ? new WriteBuffer(tables.arena(), versions) : null;
        defaultTree = OptimisticTree.of(tables.table(KeyValueStateMachine.DEFAULT_TABLE_NAME));
        logTimeMs = timestampMs;
        publishTables();
    }

    void publish(final long index, final long timestampMs) {
        if (tables.tableCount() != tableCount || tables.nextTableId() != nextTableId) {
            publishTables();
        }
        if (timestampMs != logTimeMs) {
            logTimeMs = timestampMs;
        }
        versions.publish(index << versionShift);
    }

    private void publishTables() {
        final Int2ObjectHashMap<OptimisticTree> trees = new Int2ObjectHashMap<>();
        tables.forEach((tableId, name, size) -> {
            if (!UserTables.isReserved(name) && !KeyValueStateMachine.DEFAULT_TABLE_NAME.equals(name)) {
                trees.put(tableId, OptimisticTree.of(tables.table(tableId)));
            }
        });
        tableCount = tables.tableCount();
        nextTableId = tables.nextTableId();
        namedTrees = trees;
    }

    /** @return the last applied entry; negative once the state is closed. */
    public long index() {
        return indexOf(version());
    }

    /** @return the version to read at; negative once the state is closed. */
    public long version() {
        return versions.published();
    }

    /**
     * @param version from {@link #version()}.
     * @return the last entry that it includes.
     */
    public long indexOf(final long version) {
        return version >> versionShift;
    }

    /**
     * @param version to read at.
     * @param tableId of a user table.
     * @param key     to look up.
     * @return the key's value, which does not expire; null if the tree decides; or {@link #CONFLICT}.
     */
    public byte[] bufferedValue(final long version, final int tableId, final byte[] key) {
        return buffer == null ? null : buffer.value(version, tableId, key);
    }

    /**
     * @param version to read at.
     * @param tableId of a user table.
     * @param key     to look up.
     * @return false if the tree decides. Allocates nothing.
     */
    public boolean mayBeBuffered(final long version, final int tableId, final byte[] key) {
        return buffer != null && buffer.mayHold(version, tableId, key);
    }

    /**
     * @param version  to read at.
     * @param tableId  of a user table.
     * @param isWanted chooses the keys.
     * @return the keys and values that take precedence over the tree's, in ascending order; null if the writer interfered.
     */
    public NavigableMap<byte[], byte[]> bufferedRows(final long version, final int tableId, final Predicate<byte[]> isWanted) {
        return buffer == null ? new TreeMap<>(Arrays::compareUnsigned) : buffer.rows(version, tableId, isWanted);
    }

    /**
     * @param keyLength   of a put without a time to live.
     * @param valueLength of that put.
     * @return true if it would probably be buffered, and so be answered without reading its leaf.
     */
    public boolean wouldBuffer(final int keyLength, final int valueLength) {
        return buffer != null && buffer.suits(keyLength, valueLength);
    }

    /** @return the log time by which keys have expired. */
    public long logTimeMs() {
        return logTimeMs;
    }

    /**
     * @param tableId of a user table.
     * @return its tree of {@link StoredValue}s; null if there is no such table.
     */
    public OptimisticTree tree(final int tableId) {
        return tableId == KeyValueCommands.DEFAULT_TABLE ? defaultTree : namedTrees.get(tableId);
    }
}
