package io.cairn.engine.cluster.transfer;

import io.cairn.fsm.page.BTree;
import io.cairn.fsm.page.PageStateException;
import io.cairn.fsm.page.RangePatch;
import io.cairn.fsm.page.Tables;
import io.cairn.snapshot.SnapshotException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.system.NativeMemory;
import io.cairn.wal.layout.Crc32c;
import org.agrona.BufferUtil;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.ArrayList;
import java.util.List;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * Applies a received incremental snapshot to a private copy of the state, in bounded steps. After a failure the copy must be discarded; the live
 * state is unaffected. Owned by the Snapshotter's thread.
 */
public final class IncrementalReader {
    private static final int BUFFER_LENGTH = 256 << 10;
    private static final int VALUE_LENGTH_MAX = BTree.VALUE_LENGTH_MAX;

    private final IncrementalHeader header;
    private final StorageFile file;
    private final Tables tables;
    private final RangePatch patch;
    private UnsafeBuffer buffer = new UnsafeBuffer(BufferUtil.allocateDirectAligned(BUFFER_LENGTH, 64));
    private long filePosition;
    private int position;
    private int limit;
    private int crc;
    private boolean areTablesMatched;
    private int entriesLeft;
    private boolean isDone;

    /** @param file contains the records; the caller closes it. */
    public IncrementalReader(final IncrementalHeader header, final StorageFile file, final Tables tables) {
        this.header = header;
        this.file = file;
        this.tables = tables;
        patch = new RangePatch(tables);
    }

    /**
     * Applies up to {@code entriesMax} records.
     *
     * @return the number of records applied, or 0 when finished.
     * @throws SnapshotException if the incremental snapshot is damaged or does not match the state.
     */
    public int doWork(final int entriesMax) {
        if (isDone) {
            return 0;
        }
        try {
            if (!areTablesMatched) {
                matchTables();
                areTablesMatched = true;
            }
            int done = 0;
            while (done < entriesMax && !isDone) {
                step();
                done++;
            }
            return done;
        } catch (final IllegalArgumentException | IllegalStateException | IndexOutOfBoundsException | PageStateException ex) {
            throw new SnapshotException(
                "the incremental snapshot up to entry " + header.index() + " does not fit the state here: " + ex.getMessage(), ex);
        }
    }

    /** Returns true once all records are applied and every table's row count matches the header. */
    public boolean isDone() {
        return isDone;
    }

    /** Drops the tables that the header does not list, and creates the missing ones with the sender's table ids. */
    private void matchTables() {
        final List<String> gone = new ArrayList<>();
        tables.forEach((id, name, size) -> {
            if (header.tables().stream().noneMatch(table -> table.id() == id && table.name().equals(name))) {
                gone.add(name);
            }
        });
        gone.forEach(tables::drop);
        for (final IncrementalHeader.Table table : header.tables()) {
            if (tables.table(table.id()) == null) {
                tables.create(table.name(), table.id());
            }
        }
        tables.nextTableId(header.nextTableId());
    }

    private void step() {
        if (entriesLeft > 0) {
            readEntry();
            entriesLeft--;
            if (entriesLeft == 0) {
                patch.end();
            }
        } else if (filePosition - (limit - position) == header.lengthBytes()) {
            finish();
        } else {
            readRange();
        }
    }

    private void readRange() {
        ensureBuffered(IncrementalRecord.RANGE_LENGTH);
        final int tableId = buffer.getInt(position, LITTLE_ENDIAN);
        final int entries = buffer.getInt(position + 4, LITTLE_ENDIAN);
        final int lowLength = buffer.getShort(position + 8, LITTLE_ENDIAN) & 0xFFFF;
        final int high = buffer.getShort(position + 10, LITTLE_ENDIAN) & 0xFFFF;
        final int highLength = high == IncrementalRecord.NO_UPPER_BOUND ? -1 : high;
        position += IncrementalRecord.RANGE_LENGTH;
        final BTree tree = tables.table(tableId);
        if (tree == null || entries < 0) {
            throw new IllegalArgumentException("a range of table " + tableId + " with " + entries + " entries");
        }
        final int length = lowLength + Math.max(0, highLength);
        ensureBuffered(length);
        patch.begin(tree, buffer, position, lowLength, buffer, position + lowLength, highLength);
        position += length;
        entriesLeft = entries;
        if (entries == 0) {
            patch.end();
        }
    }

    private void readEntry() {
        ensureBuffered(IncrementalRecord.ENTRY_LENGTH);
        final int keyLength = buffer.getShort(position, LITTLE_ENDIAN) & 0xFFFF;
        final int valueLength = buffer.getInt(position + 2, LITTLE_ENDIAN);
        position += IncrementalRecord.ENTRY_LENGTH;
        if (valueLength < IncrementalRecord.OLD_VALUE || valueLength > VALUE_LENGTH_MAX) {
            throw new IllegalArgumentException("an entry with a key of " + keyLength + " bytes and a value of " + valueLength);
        }
        if (valueLength == IncrementalRecord.OLD_VALUE) {
            ensureBuffered(keyLength);
            patch.keep(buffer, position, keyLength);
            position += keyLength;
            return;
        }
        ensureBuffered(keyLength + valueLength);
        patch.put(buffer, position, keyLength, buffer, position + keyLength, valueLength);
        position += keyLength + valueLength;
    }

    /** Reads from the file until at least {@code length} bytes are buffered after the current position. */
    private void ensureBuffered(final int length) {
        if (limit - position >= length) {
            return;
        }
        final long left = header.lengthBytes() - filePosition;
        if (length - (limit - position) > left) {
            throw new IllegalArgumentException("a record reaches beyond its end");
        }
        final UnsafeBuffer source = buffer;
        if (length > buffer.capacity()) {
            buffer = new UnsafeBuffer(NativeMemory.allocate(length));
        }
        buffer.putBytes(0, source, position, limit - position);
        limit -= position;
        position = 0;
        final int wanted = (int)Math.min(left, buffer.capacity() - limit);
        int done = 0;
        while (done < wanted) {
            final int read = file.read(filePosition, buffer, limit + done, wanted - done);
            if (read <= 0) {
                throw new IllegalArgumentException("it ends at " + filePosition + " of " + header.lengthBytes() + " bytes");
            }
            filePosition += read;
            done += read;
        }
        crc = Crc32c.update(crc, buffer, limit, done);
        limit += done;
    }

    private void finish() {
        if (crc != header.crc()) {
            throw new IllegalArgumentException("its checksum is not the one that was announced");
        }
        for (final IncrementalHeader.Table table : header.tables()) {
            final long size = tables.table(table.id()).size();
            if (size != table.entries()) {
                throw new IllegalArgumentException(
                    "table " + table.name() + " has " + size + " entries now, and " + table.entries() + " on the sender");
            }
        }
        isDone = true;
    }
}
