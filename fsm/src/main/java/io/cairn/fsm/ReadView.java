package io.cairn.fsm;

import io.cairn.fsm.command.StoredValue;
import io.cairn.fsm.jit.StackProbe;
import io.cairn.fsm.kv.PinnedTables;
import io.cairn.fsm.kv.ReadTable;
import io.cairn.fsm.page.OptimisticTree;
import io.cairn.fsm.page.PageMemory;
import io.cairn.fsm.page.Pin;
import io.cairn.fsm.page.PinnedCatalog;
import io.cairn.fsm.page.ReadTables;
import io.cairn.fsm.page.Tables;
import io.cairn.fsm.page.ValueView;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.agrona.collections.Int2ObjectHashMap;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * A read-only view of the key-value state as of one log index. Any thread may use it, one at a time, without locks and without blocking the Applier.
 * Keys that had expired at the view's log time are absent.
 *
 * <p>The view pins its pages, which cannot be reused until {@link #close()}, so close it promptly. Reading from a closed view throws
 * {@link IllegalStateException}.
 */
public final class ReadView implements AutoCloseable {
    private final Tables source;
    private final PinnedCatalog catalog;
    /** Null unless the store has lost pages. The tables then hold only what the log has changed. */
    private final PartialRows rows;
    private final long index;
    private final long logTimeMs;
    /**
     * The memory that holds the view's pages. Another thread may close the view and let those pages be reused, so each read checks {@code pin} again
     * after accessing them.
     */
    private final PageMemory memory;
    private volatile Pin pin;
    private long readCount;
    /** These are created by the first read that needs them, because a store's reads need only a {@link #tree}. */
    private PinnedTables tables;
    private PartialQueries partial;
    private KeyValueQueries queries;
    private ValueView value;
    /** By table id. All unknown tables share the id -1. */
    private Int2ObjectHashMap<ViewCursors> cursors;
    /** Any thread may replace this, and may miss another's. */
    private TableTree lastTree;

    private record TableTree(int tableId, OptimisticTree tree) {
    }

    ReadView(final Tables source, final Pin pin, final long index, final long logTimeMs, final PartialRows rows) {
        this.source = source;
        this.rows = rows;
        this.catalog = source.catalogOf(pin);
        this.memory = source.arena().memory();
        this.pin = pin;
        this.index = index;
        this.logTimeMs = logTimeMs;
    }

    /**
     * Opens another view of the same state. Any thread may call this, even while this view is being read, but not while it is being closed.
     *
     * @hidden
     */
    public ReadView again() {
        checkOpen();
        final Pin second = pin.again();
        try {
            return new ReadView(source, second, index, logTimeMs, rows);
        } catch (final RuntimeException unreadable) {
            second.close();
            throw unreadable;
        }
    }

    /** Returns the index of the last log entry that this view includes. */
    public long index() {
        return index;
    }

    /** Returns the log time of the last entry that this view includes, in milliseconds since the Unix epoch. */
    public long logTimeMs() {
        return logTimeMs;
    }

    /**
     * Returns true if the store serves what is left of a state with lost pages.
     *
     * @hidden
     */
    public boolean hasLostPages() {
        return rows != null;
    }

    /**
     * Returns a reader of a user table's {@link StoredValue}s. Any number of threads may call this and use the result, even while the view is being
     * closed. Returns null if the table does not exist, the view is closed, or the store has lost pages.
     *
     * @hidden
     */
    public OptimisticTree tree(final int tableId) {
        final TableTree last = lastTree;
        if (last != null && last.tableId == tableId) {
            return pin == null ? null : last.tree;
        }
        final OptimisticTree tree = rows != null ? null : catalog.tree(PinnedTables.treeId(catalog, tableId));
        lastTree = new TableTree(tableId, tree);
        return tree;
    }

    /**
     * Like {@link #tableId}, for any number of threads, and also after the view is closed.
     *
     * @hidden
     */
    public int findTable(final String name) {
        return PinnedTables.userTableId(catalog, name);
    }

    /** Returns the id of the named user table, or -1 if it does not exist. */
    public int tableId(final String name) {
        checkOpen();
        return findTable(name);
    }

    /**
     * Copies up to {@code capacity} bytes of a key's value to {@code target}.
     *
     * @param tableId the table to read, or 0 for the default table.
     * @return the full length of the value, or -1 if the key or the table does not exist.
     */
    public int get(
        final int tableId, final DirectBuffer key, final int keyOffset, final int keyLength,
        final MutableDirectBuffer target, final int targetOffset, final int capacity) {
        beginRead();
        final ReadTable table = tables.readTable(tableId);
        if (table == null || keyLength > Limits.KEY_BYTES_MAX) {
            return -1;
        }
        if (partial != null) {
            final byte[] stored = partial.get(tableId, new Bytes().wrap(key, keyOffset, keyLength).toArray(), logTimeMs);
            checkOpen();
            return stored == null ? -1 : copyStored(new UnsafeBuffer(stored), target, targetOffset, capacity);
        }
        final int length = table.find(key, keyOffset, keyLength, value) ? copyLive(target, targetOffset, capacity) : -1;
        checkOpen();
        return length;
    }

    private static int copyStored(final DirectBuffer stored, final MutableDirectBuffer target, final int targetOffset, final int capacity) {
        final int length = stored.capacity() - StoredValue.headerLength(stored, 0);
        target.putBytes(targetOffset, stored, stored.capacity() - length, Math.min(length, capacity));
        return length;
    }

    private int copyLive(final MutableDirectBuffer target, final int targetOffset, final int capacity) {
        if (StoredValue.isExpired(value.head(), 0, logTimeMs)) {
            return -1;
        }
        final int headerLength = StoredValue.headerLength(value.head(), 0);
        final int length = value.length() - headerLength;
        value.copyTo(headerLength, target, targetOffset, Math.min(length, capacity));
        return length;
    }

    /**
     * Starts a scan and returns a cursor positioned before the first row. Any number of scans may be open at once.
     *
     * <p>A scan of the same table with the same range <i>object</i> replaces the previous one. If that has reached its {@linkplain ScanCursor#end
     * end}, its cursor is returned again, and nothing is allocated. Otherwise that cursor may throw {@link IllegalStateException} from then on.
     *
     * @param tableId the table to scan, or 0 for the default table. An unknown table yields no rows.
     * @param range the bounds, direction and row limit; the byte limit is ignored. The bounds are copied.
     */
    public ScanCursor scan(final int tableId, final ScanRange range) {
        beginRead();
        checkWhole("with the cursor of a view");
        final ReadTable table = tables.readTable(tableId);
        final int knownId = table == null ? -1 : tableId;
        ViewCursors ofTable = cursors.get(knownId);
        if (ofTable == null) {
            ofTable = new ViewCursors(this, table);
            cursors.put(knownId, ofTable);
        }
        return ofTable.begin(range);
    }

    /** Answers an encoded query from this view, as {@link StateMachine#query} does. The caller must reset the reply first. */
    public void query(final DirectBuffer request, final int offset, final int length, final Reply reply) {
        beginRead();
        if (partial == null) {
            queries = queries == null ? new KeyValueQueries(tables, source.arena()) : queries;
            queries.query(request, offset, length, logTimeMs, reply);
        } else {
            partial.query(request, offset, length, logTimeMs, reply);
        }
        checkOpen();
    }

    /** Releases the view's pin, so that its pages can be reused. */
    @Override
    public void close() {
        final Pin held = pin;
        if (held != null) {
            pin = null;
            held.close();
        }
    }

    ReadTables tables() {
        openTables();
        checkWhole("the whole state");
        return tables.tables();
    }

    private void checkWhole(final String what) {
        if (partial != null) {
            throw PartialQueries.unavailable(what);
        }
    }

    void checkOpen() {
        if (pin == null) {
            throw new IllegalStateException("the read view is closed");
        }
    }

    void awaitFrames() {
        memory.awaitFrames();
    }

    /** Prepares a read. Probes the stack first, so that a stack overflow cannot prevent the read from releasing its page guards. */
    private void beginRead() {
        StackProbe.require(1, readCount++);
        awaitFrames();
        openTables();
    }

    private void openTables() {
        final Pin held = pin;
        checkOpen();
        if (tables == null) {
            final PinnedTables opened = new PinnedTables(source.view(held), catalog);
            partial = rows == null ? null : new PartialQueries(rows.over(opened), source.arena());
            value = new ValueView();
            cursors = new Int2ObjectHashMap<>();
            tables = opened;
        }
    }
}
