package io.cairn.fsm.kv;

import io.cairn.fsm.Bytes;
import io.cairn.fsm.census.BatchFootprint;
import io.cairn.fsm.census.PageLocator;
import io.cairn.fsm.command.BatchReader;
import io.cairn.fsm.command.StoredValue;
import io.cairn.fsm.key.IndexKeys;
import io.cairn.fsm.page.BTree;
import io.cairn.fsm.page.Tables;
import io.cairn.fsm.page.ValueView;
import org.agrona.ExpandableArrayBuffer;

import static java.nio.ByteOrder.BIG_ENDIAN;

/** Finds the {@link BatchFootprint} of a batch, as if its conditions held. It changes nothing. Used once, on the Applier's thread. */
public final class BatchLocator {
    private final UserTables tables;
    private final IndexNotes notes;
    private final BTree expiries;
    /** Null if no table has indexes. */
    private final BTree indexes;
    private final PageLocator pages;
    private final ValueView view = new ValueView();
    private final ExpandableArrayBuffer derivedKey = new ExpandableArrayBuffer();
    private long expiryRuns;
    /** The time to live of the last expiring put, or its expiry time negated. */
    private long lastExpiry;

    public BatchLocator(final Tables all, final UserTables tables, final IndexNotes notes) {
        this.tables = tables;
        this.notes = notes;
        expiries = all.table(UserTables.EXPIRIES_TABLE_NAME);
        indexes = all.table(IndexKeys.TABLE_NAME);
        pages = all.newLocator();
    }

    public BatchFootprint locate(final BatchReader batch, final long timestampMs) {
        batch.firstOperation();
        for (int i = 0; i < batch.operations(); i++) {
            batch.nextOperation();
            final BTree tree = tables.tree(batch.tableId());
            if (tree != null) {
                addOperation(batch, tree, timestampMs);
            }
        }
        return pages.footprint(expiryRuns);
    }

    private void addOperation(final BatchReader batch, final BTree tree, final long timestampMs) {
        final Bytes key = batch.key();
        if (batch.kind() == BatchReader.DELETE_RANGE) {
            pages.removeRange(tree.tableId(), key.buffer(), key.offset(), key.length(), batch.value().offset(), batch.value().length());
            return;
        }
        if (expiries.size() > 0 && tree.find(key.buffer(), key.offset(), key.length(), view) && view.head().getByte(0) == StoredValue.EXPIRING) {
            setExpiryKey(StoredValue.expiryMs(view.head(), 0), StoredValue.expiryId(view.head(), 0));
            pages.remove(expiries.tableId(), derivedKey, 0, ExpiryIndex.ROW_KEY_LENGTH);
        }
        if (batch.kind() == BatchReader.DELETE) {
            pages.remove(tree.tableId(), key.buffer(), key.offset(), key.length());
            return;
        }
        pages.put(tree.tableId(), key.buffer(), key.offset(), key.length());
        if (batch.isExpiringPut()) {
            final long expiry = batch.isPutUntil() ? -batch.number() : batch.number();
            expiryRuns += expiry == lastExpiry ? 0 : 1;
            lastExpiry = expiry;
            setExpiryKey(batch.isPutUntil() ? batch.number() : ExpiryIndex.expiryMs(timestampMs, batch.number()), Long.MAX_VALUE);
            pages.put(expiries.tableId(), derivedKey, 0, ExpiryIndex.ROW_KEY_LENGTH);
        }
        if (indexes != null && notes.mayNote(batch.tableId())) {
            final int length = Math.min(key.length(), IndexKeys.NOTED_KEY_BYTES_MAX);
            derivedKey.setMemory(0, IndexKeys.HEADER_BYTES, (byte)0);
            derivedKey.putInt(0, batch.tableId(), BIG_ENDIAN);
            derivedKey.putBytes(IndexKeys.HEADER_BYTES, key.buffer(), key.offset(), length);
            pages.put(indexes.tableId(), derivedKey, 0, IndexKeys.HEADER_BYTES + length);
        }
    }

    private void setExpiryKey(final long expiryMs, final long expiryId) {
        derivedKey.putLong(0, expiryMs, BIG_ENDIAN);
        derivedKey.putLong(Long.BYTES, expiryId, BIG_ENDIAN);
    }
}
