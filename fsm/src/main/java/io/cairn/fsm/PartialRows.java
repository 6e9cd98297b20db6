package io.cairn.fsm;

import io.cairn.fsm.command.StoredValue;
import io.cairn.fsm.kv.ReadTableSource;
import io.cairn.fsm.lease.LeaseRules;
import io.cairn.fsm.page.BTree;
import io.cairn.fsm.page.BTreeCursor;
import io.cairn.fsm.salvage.Coverage;
import io.cairn.fsm.salvage.KeySpan;
import io.cairn.fsm.salvage.RowVisitor;
import io.cairn.fsm.salvage.StoredTrees;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The rows of a state whose snapshot has lost pages. A row in the overlay, which holds what the log has written, is current. For any other key the
 * table's {@link Coverage} says whether the snapshot still holds. Only one thread may use an instance at a time.
 *
 * @param coverage by table id; a table without one is as the snapshot has it.
 */
record PartialRows(StoredTrees stored, int defaultTreeId, Map<Integer, Coverage> coverage, ReadTableSource overlay) {
    private static final Coverage UNCHANGED = new Coverage();

    /** Collects the start of a range: up to {@code rowsMax} rows, and the lost range at which it ends, if any. */
    static final class Prefix implements RowVisitor {
        final List<byte[]> keys = new ArrayList<>();
        final List<byte[]> values = new ArrayList<>();
        KeySpan lost;
        private final long rowsMax;

        Prefix(final long rowsMax) {
            this.rowsMax = rowsMax;
        }

        @Override
        public boolean onRow(final byte[] key, final byte[] value) {
            keys.add(key);
            values.add(value);
            return keys.size() < rowsMax;
        }

        @Override
        public boolean onLost(final KeySpan range) {
            lost = range;
            return false;
        }

        void copyTo(final BTree tree) {
            for (int i = 0; i < keys.size(); i++) {
                tree.put(new UnsafeBuffer(keys.get(i)), 0, keys.get(i).length, new UnsafeBuffer(values.get(i)), 0, values.get(i).length);
            }
        }
    }

    /** Counts the start of a range, until it exceeds a number of rows or reaches a lost range. */
    static final class Count implements RowVisitor {
        long rows;
        boolean isLost;
        private final long rowsMax;

        Count(final long rowsMax) {
            this.rowsMax = rowsMax;
        }

        @Override
        public boolean onRow(final byte[] key, final byte[] value) {
            return ++rows <= rowsMax;
        }

        @Override
        public boolean onLost(final KeySpan range) {
            isLost = true;
            return false;
        }
    }

    /** Leaves out expired rows. Leases are not followed, so nobody knows whether the row of one still exists. */
    private record Unexpired(long timeMs, RowVisitor visitor) implements RowVisitor {
        @Override
        public boolean onRow(final byte[] key, final byte[] value) {
            final long expiryMs = StoredValue.expiryMs(new UnsafeBuffer(value), 0);
            if (LeaseRules.isId(expiryMs)) {
                return onLost(KeySpan.of(key));
            }
            return expiryMs <= timeMs || visitor.onRow(key, value);
        }

        @Override
        public boolean onLost(final KeySpan keys) {
            return visitor.onLost(keys);
        }
    }

    PartialRows over(final ReadTableSource tables) {
        return new PartialRows(stored, defaultTreeId, coverage, tables);
    }

    Prefix first(final int tableId, final KeySpan range, final long rowsMax, final long timeMs) {
        final Prefix prefix = new Prefix(rowsMax);
        visit(tableId, range, false, timeMs, prefix);
        return prefix;
    }

    /** Visits the unexpired rows of an existing table. The visitor must not use the overlay. */
    void visit(final int tableId, final KeySpan range, final boolean isReverse, final long timeMs, final RowVisitor visitor) {
        final RowVisitor unexpired = new Unexpired(timeMs, visitor);
        final BTreeCursor cursor = overlay.readTable(tableId).cursor();
        KeySpan rest = range;
        for (boolean isOn = seek(cursor, range, isReverse); isOn; isOn = isReverse ? cursor.previous() : cursor.next()) {
            final byte[] key = new byte[cursor.keyLength()];
            cursor.copyKey(new UnsafeBuffer(key), 0);
            if (!rest.contains(key)) {
                break;
            }
            final byte[] value = new byte[cursor.valueLength()];
            cursor.copyValue(new UnsafeBuffer(value), 0, value.length);
            if (!visitStored(tableId, isReverse ? rest.after(key) : rest.before(key), isReverse, unexpired) || !unexpired.onRow(key, value)) {
                return;
            }
            rest = isReverse ? rest.before(key) : rest.after(key);
        }
        visitStored(tableId, rest, isReverse, unexpired);
    }

    private static boolean seek(final BTreeCursor cursor, final KeySpan range, final boolean isReverse) {
        if (!isReverse) {
            return cursor.seek(new UnsafeBuffer(range.from()), 0, range.from().length);
        }
        return range.to() == null ? cursor.seekLast() : cursor.seekBefore(new UnsafeBuffer(range.to()), 0, range.to().length);
    }

    private boolean visitStored(final int tableId, final KeySpan range, final boolean isReverse, final RowVisitor visitor) {
        return coverage.getOrDefault(tableId, UNCHANGED).visit(range, isReverse, (keys, kind) -> switch (kind) {
            case STORED -> stored.visit(treeId(tableId), keys, isReverse, visitor);
            case DELETED -> true;
            case LOST -> visitor.onLost(keys);
        });
    }

    /** Returns the number of rows if the table's root still has it, and otherwise -1. */
    long recordedCount(final int tableId) {
        final boolean isUnchanged = coverage.getOrDefault(tableId, UNCHANGED).isAllStored() && !overlay.readTable(tableId).cursor().seekFirst();
        return isUnchanged && nextStoredExpiryMs(-1) == Long.MAX_VALUE ? stored.size(treeId(tableId)) : -1;
    }

    /** Returns a lower bound on the first time after {@code timeMs} at which a row of the snapshot expires, or {@link Long#MAX_VALUE}. */
    long nextStoredExpiryMs(final long timeMs) {
        final KeySpan later = KeySpan.ALL.startingAt(ByteBuffer.allocate(Long.BYTES).putLong(timeMs + 1).array());
        final Prefix next = new Prefix(1);
        stored.tables().stream().filter(table -> table.name().equals(KeyValueStateMachine.EXPIRIES_TABLE_NAME))
            .forEach(table -> stored.visit(table.id(), later, false, next));
        if (next.lost != null) {
            return timeMs + 1;
        }
        return next.keys.isEmpty() ? Long.MAX_VALUE : ByteBuffer.wrap(next.keys.get(0)).getLong();
    }

    /** Returns the ranges of a table whose rows are unknown, in order. */
    List<KeySpan> lostRanges(final int tableId) {
        final Coverage found = new Coverage();
        visit(tableId, KeySpan.ALL, false, 0, new RowVisitor() {
            @Override
            public boolean onRow(final byte[] key, final byte[] value) {
                return true;
            }

            @Override
            public boolean onLost(final KeySpan keys) {
                found.set(keys, Coverage.Kind.LOST);
                return true;
            }
        });
        return found.ranges(Coverage.Kind.LOST);
    }

    private int treeId(final int tableId) {
        return tableId == KeyValueCommands.DEFAULT_TABLE ? defaultTreeId : tableId;
    }
}
