package io.cairn.fsm.key;

import io.cairn.fsm.Limits;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.regex.Pattern;

/** The rows of the table of secondary indexes that both clients and the state machine use (docs/formats/indexes.md). */
public final class IndexKeys {
    public static final String TABLE_NAME = "cairn.indexes";

    /** A table's record has its id as the key. */
    public static final int RECORD_BYTES = Integer.BYTES;
    /** A table's certificate has its id and a zero byte as the key. */
    public static final int CERTIFICATE_BYTES = RECORD_BYTES + 1;
    /** A certificate starts with its stamp. A client writes zeros, and a state machine that guards certificates replaces them. */
    public static final int STAMP_BYTES = 2 * Long.BYTES;
    /** The exact marker is the table's id and two zero bytes. No row has it, and a batch that requires its absence outdates no entry. */
    public static final int EXACT_MARKER_BYTES = RECORD_BYTES + 2;
    /** The marker is the table's id and a zero. No row has it, and a batch that requires its absence maintains the indexes itself. */
    public static final int MARKER_BYTES = 2 * Integer.BYTES;
    /** The header of a list of notes is the marker and the list's number. A note's key is the header and the row's key. */
    public static final int HEADER_BYTES = 3 * Integer.BYTES;
    /** A longer key is cut off in its note. A note of this length therefore stands for all rows that start with it. */
    public static final int NOTED_KEY_BYTES_MAX = Limits.KEY_BYTES_MAX - HEADER_BYTES;

    /** The value with which a client writes the header of list 0, and the one that a state machine which takes notes stores instead. */
    public static final byte REQUESTED = '0';
    public static final byte CONFIRMED = '1';

    private static final Pattern INDEX_LINE = Pattern.compile("[0-9]+( [^ ]+){4}");

    private IndexKeys() {
    }

    public static byte[] record(final int tableId) {
        return ByteBuffer.allocate(RECORD_BYTES).putInt(tableId).array();
    }

    /** Returns true if the text of a record lists a unique index that is in force, as it is in every state but that of its first build. */
    public static boolean enforcesUniqueness(final String record) {
        return record.lines().skip(1).map(line -> line.split(" "))
            .anyMatch(fields -> fields.length == 5 && "unique".equals(fields[2]) && !"building".equals(fields[4]));
    }

    /** Returns true if the text of a record lists an index, and clients can parse all its lines, as they must to drop one. */
    public static boolean listsIndexes(final String record) {
        return record.lines().count() > 1 && record.lines().skip(1).allMatch(line -> INDEX_LINE.matcher(line).matches());
    }

    public static byte[] certificate(final int tableId) {
        return ByteBuffer.allocate(CERTIFICATE_BYTES).putInt(tableId).array();
    }

    public static byte[] exactMarker(final int tableId) {
        return ByteBuffer.allocate(EXACT_MARKER_BYTES).putInt(tableId).array();
    }

    public static byte[] marker(final int tableId) {
        return ByteBuffer.allocate(MARKER_BYTES).putInt(tableId).array();
    }

    /** @param list 0 for the list that the state machine writes. */
    public static byte[] header(final int tableId, final int list) {
        return ByteBuffer.allocate(HEADER_BYTES).putInt(tableId).putInt(0).putInt(list).array();
    }

    public static byte[] note(final byte[] header, final byte[] rowKey) {
        final int length = Math.min(rowKey.length, NOTED_KEY_BYTES_MAX);
        return ByteBuffer.allocate(HEADER_BYTES + length).put(header).put(rowKey, 0, length).array();
    }

    /** Returns the row's key in a note, which may be cut off. */
    public static byte[] notedKey(final byte[] note) {
        return Arrays.copyOfRange(note, HEADER_BYTES, note.length);
    }
}
