package io.cairn.engine.sim;

import io.cairn.fsm.page.BTree;
import io.cairn.fsm.page.BTreeCursor;
import io.cairn.fsm.page.Tables;
import org.agrona.DirectBuffer;
import org.agrona.ExpandableArrayBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.function.IntFunction;

/**
 * A table of the simulator's own in a custom machine's state. The simulator cannot know which of that machine's commands add or delete data, so it
 * fills disks with these rows. The engine treats their commands like any other of the machine. Single-threaded.
 *
 * <pre>
 *   command | i64 MAGIC | (i32 row | i32 valueLength, or -1 to delete | value) ...
 * </pre>
 */
final class FillerTable {
    private static final String NAME = "$simulator.filler";
    private static final long MAGIC = 0x6C1B_E94D_A375_08F2L;
    private static final int ROW_HEADER_LENGTH = 2 * Integer.BYTES;
    private static final int DELETE = -1;
    private static final int PAGES_PER_ROW = 3;
    private static final int BRANCH_PAGES = 16;

    private final Tables tables;

    FillerTable(final Tables tables) {
        this.tables = tables;
    }

    /** @param values gives the value for each position in {@code rows}, or null for all to delete them. */
    static DirectBuffer command(final int[] rows, final IntFunction<byte[]> values) {
        final ExpandableArrayBuffer command = new ExpandableArrayBuffer();
        command.putLong(0, MAGIC);
        int length = Long.BYTES;
        for (int i = 0; i < rows.length; i++) {
            final byte[] value = values.apply(i);
            command.putInt(length, rows[i]);
            command.putInt(length + Integer.BYTES, value == null ? DELETE : value.length);
            if (value != null) {
                command.putBytes(length + ROW_HEADER_LENGTH, value);
            }
            length = next(command, length);
        }
        return new UnsafeBuffer(command, 0, length);
    }

    static boolean isCommand(final DirectBuffer command, final int offset, final int length) {
        return length >= Long.BYTES + ROW_HEADER_LENGTH && command.getLong(offset) == MAGIC;
    }

    int pagesBound(final DirectBuffer command, final int offset, final int length) {
        int pages = BRANCH_PAGES + 2 * length / tables.arena().pageSize();
        for (int at = offset + Long.BYTES; at < offset + length; at = next(command, at)) {
            pages += PAGES_PER_ROW;
        }
        return valueLength(command, offset + Long.BYTES) == DELETE ? -pages : pages;
    }

    void apply(final DirectBuffer command, final int offset, final int length) {
        final BTree table = tables.table(NAME) == null ? tables.create(NAME) : tables.table(NAME);
        for (int at = offset + Long.BYTES; at < offset + length; at = next(command, at)) {
            final UnsafeBuffer key = new UnsafeBuffer(VolumeRows.key(command.getInt(at)));
            if (valueLength(command, at) == DELETE) {
                table.remove(key, 0, key.capacity());
            } else {
                table.put(key, 0, key.capacity(), command, at + ROW_HEADER_LENGTH, valueLength(command, at));
            }
        }
    }

    /** Copies the rows, as if they were the default table of the key-value machine. */
    Rows copy() {
        final Rows rows = new Rows();
        rows.createTable(0);
        final BTreeCursor cursor = tables.table(NAME) == null ? null : tables.table(NAME).cursor();
        for (boolean isOn = cursor != null && cursor.seekFirst(); isOn; isOn = cursor.next()) {
            final byte[] value = new byte[cursor.valueLength()];
            cursor.copyValue(new UnsafeBuffer(value), 0, value.length);
            rows.table(0).put(Rows.text(Payloads.copy(cursor.key(), 0, cursor.keyLength())), new Rows.Value(Rows.text(value), Rows.NEVER));
        }
        return rows;
    }

    private static int valueLength(final DirectBuffer command, final int at) {
        return command.getInt(at + Integer.BYTES);
    }

    private static int next(final DirectBuffer command, final int at) {
        return at + ROW_HEADER_LENGTH + Math.max(0, valueLength(command, at));
    }
}
