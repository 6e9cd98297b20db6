package io.cairn.fsm;

import io.cairn.fsm.codec.CompareAndSetEncoder;
import io.cairn.fsm.codec.CountEncoder;
import io.cairn.fsm.codec.CreateTableEncoder;
import io.cairn.fsm.codec.DeleteEncoder;
import io.cairn.fsm.codec.DeleteRangeEncoder;
import io.cairn.fsm.codec.DropTableEncoder;
import io.cairn.fsm.codec.GetEncoder;
import io.cairn.fsm.codec.IncrementEncoder;
import io.cairn.fsm.codec.ListTablesEncoder;
import io.cairn.fsm.codec.MessageHeaderEncoder;
import io.cairn.fsm.codec.PutEncoder;
import io.cairn.fsm.codec.PutIfAbsentEncoder;
import io.cairn.fsm.codec.ScanDirection;
import io.cairn.fsm.codec.ScanEncoder;
import io.cairn.fsm.codec.TableByNameEncoder;
import io.cairn.fsm.key.RangeBounds;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;

/**
 * Encodes the commands and queries of the key-value machine ({@code kv-command.xml}) into the caller's buffer. Use {@link KeyValueBatch} for batches.
 * Does not allocate, and is not thread-safe.
 *
 * <p>Each {@code encode} method writes to {@code target} at {@code offset} and returns the encoded length in bytes; {@link #lengthBound} gives the
 * space needed. Table id 0 is the default table. Limits are not checked here but by {@link StateMachine#validate}.
 */
public final class KeyValueCommands {
    /** The time to live, in milliseconds, of a key that never expires. */
    public static final long NO_EXPIRY = Long.MAX_VALUE;

    /** The id of the default table, which always exists. */
    public static final int DEFAULT_TABLE = 0;
    /** An upper bound on the bytes that a command or query, other than a batch, needs in addition to its keys and values. */
    public static final int OVERHEAD_BYTES = 64;

    private final MessageHeaderEncoder header = new MessageHeaderEncoder();
    private final PutEncoder put = new PutEncoder();
    private final DeleteEncoder delete = new DeleteEncoder();
    private final DeleteRangeEncoder deleteRange = new DeleteRangeEncoder();
    private final CompareAndSetEncoder compareAndSet = new CompareAndSetEncoder();
    private final PutIfAbsentEncoder putIfAbsent = new PutIfAbsentEncoder();
    private final IncrementEncoder increment = new IncrementEncoder();
    private final CreateTableEncoder createTable = new CreateTableEncoder();
    private final DropTableEncoder dropTable = new DropTableEncoder();
    private final GetEncoder get = new GetEncoder();
    private final ScanEncoder scan = new ScanEncoder();
    private final TableByNameEncoder tableByName = new TableByNameEncoder();
    private final ListTablesEncoder listTables = new ListTablesEncoder();
    private final CountEncoder count = new CountEncoder();

    /** Returns an upper bound on the encoded length of a command or query other than a batch, given the combined length of its keys and values. */
    public static int lengthBound(final int keyAndValueBytes) {
        return OVERHEAD_BYTES + keyAndValueBytes;
    }

    /**
     * Encodes a command that sets a key to a value.
     *
     * @param ttlMs the time to live in milliseconds of log time, or {@link #NO_EXPIRY}.
     * @throws IllegalArgumentException if {@code ttlMs} is 0.
     */
    public int encodePut(
        final MutableDirectBuffer target, final int offset, final int tableId,
        final DirectBuffer key, final int keyOffset, final int keyLength,
        final DirectBuffer value, final int valueOffset, final int valueLength, final long ttlMs) {
        put.wrapAndApplyHeader(target, offset, header)
            .tableId(tableId)
            .ttlMs(encodeTtl(ttlMs))
            .putKey(key, keyOffset, keyLength)
            .putValue(value, valueOffset, valueLength);
        return MessageHeaderEncoder.ENCODED_LENGTH + put.encodedLength();
    }

    /** In a command 0 means no expiry, so a computed time to live that has run out must not get there. */
    static long encodeTtl(final long ttlMs) {
        if (ttlMs == 0) {
            throw new IllegalArgumentException(
                "a time to live is at least one millisecond, not 0; skip or delete a key that has expired, or pass KeyValueCommands.NO_EXPIRY");
        }
        return ttlMs == NO_EXPIRY ? 0 : ttlMs;
    }

    /** Encodes a command that deletes a key. */
    public int encodeDelete(
        final MutableDirectBuffer target, final int offset, final int tableId,
        final DirectBuffer key, final int keyOffset, final int keyLength) {
        delete.wrapAndApplyHeader(target, offset, header)
            .tableId(tableId)
            .putKey(key, keyOffset, keyLength);
        return MessageHeaderEncoder.ENCODED_LENGTH + delete.encodedLength();
    }

    /**
     * Encodes a command that deletes the keys from {@code from} (inclusive) to {@code to} (exclusive). A bound of length 0 leaves that end of the
     * range open.
     *
     * @param keysMax the maximum number of keys to delete, in ascending order; {@link Integer#MAX_VALUE} for no limit.
     * @throws IllegalArgumentException if {@code keysMax} is less than 1.
     */
    public int encodeDeleteRange(
        final MutableDirectBuffer target, final int offset, final int tableId,
        final DirectBuffer from, final int fromOffset, final int fromLength,
        final DirectBuffer to, final int toOffset, final int toLength, final int keysMax) {
        RangeBounds.requireDeleteLimit(keysMax);
        deleteRange.wrapAndApplyHeader(target, offset, header)
            .tableId(tableId)
            .keysMax(keysMax == Integer.MAX_VALUE ? 0 : keysMax)
            .putFromKey(from, fromOffset, fromLength)
            .putToKey(to, toOffset, toLength);
        return MessageHeaderEncoder.ENCODED_LENGTH + deleteRange.encodedLength();
    }

    /**
     * Encodes a command that sets a key to {@code value} only if the key exists and has the {@code expected} value.
     *
     * @param ttlMs the time to live in milliseconds of log time, or {@link #NO_EXPIRY}.
     * @throws IllegalArgumentException if {@code ttlMs} is 0.
     */
    public int encodeCompareAndSet(
        final MutableDirectBuffer target, final int offset, final int tableId,
        final Bytes key, final Bytes expected, final Bytes value, final long ttlMs) {
        compareAndSet.wrapAndApplyHeader(target, offset, header)
            .tableId(tableId)
            .ttlMs(encodeTtl(ttlMs))
            .putKey(key.buffer(), key.offset(), key.length())
            .putExpected(expected.buffer(), expected.offset(), expected.length())
            .putValue(value.buffer(), value.offset(), value.length());
        return MessageHeaderEncoder.ENCODED_LENGTH + compareAndSet.encodedLength();
    }

    /**
     * Encodes a command that sets a key to a value only if the key does not exist.
     *
     * @param ttlMs the time to live in milliseconds of log time, or {@link #NO_EXPIRY}.
     * @throws IllegalArgumentException if {@code ttlMs} is 0.
     */
    public int encodePutIfAbsent(
        final MutableDirectBuffer target, final int offset, final int tableId,
        final DirectBuffer key, final int keyOffset, final int keyLength,
        final DirectBuffer value, final int valueOffset, final int valueLength, final long ttlMs) {
        putIfAbsent.wrapAndApplyHeader(target, offset, header)
            .tableId(tableId)
            .ttlMs(encodeTtl(ttlMs))
            .putKey(key, keyOffset, keyLength)
            .putValue(value, valueOffset, valueLength);
        return MessageHeaderEncoder.ENCODED_LENGTH + putIfAbsent.encodedLength();
    }

    /**
     * Encodes a command that adds {@code delta} to a key's value, a decimal 64-bit integer. An absent key counts as 0. The key keeps its expiry time.
     */
    public int encodeIncrement(
        final MutableDirectBuffer target, final int offset, final int tableId,
        final DirectBuffer key, final int keyOffset, final int keyLength, final long delta) {
        increment.wrapAndApplyHeader(target, offset, header)
            .tableId(tableId)
            .delta(delta)
            .putKey(key, keyOffset, keyLength);
        return MessageHeaderEncoder.ENCODED_LENGTH + increment.encodedLength();
    }

    /**
     * Encodes a command that creates a named table. The reply contains the table's id, even if the table already exists.
     *
     * @param name holds the table name, which must be printable ASCII and must not start with {@code $}.
     */
    public int encodeCreateTable(
        final MutableDirectBuffer target, final int offset, final DirectBuffer name, final int nameOffset, final int nameLength) {
        createTable.wrapAndApplyHeader(target, offset, header).putName(name, nameOffset, nameLength);
        return MessageHeaderEncoder.ENCODED_LENGTH + createTable.encodedLength();
    }

    /** Encodes a command that drops a named table with all its keys. */
    public int encodeDropTable(
        final MutableDirectBuffer target, final int offset, final DirectBuffer name, final int nameOffset, final int nameLength) {
        dropTable.wrapAndApplyHeader(target, offset, header).putName(name, nameOffset, nameLength);
        return MessageHeaderEncoder.ENCODED_LENGTH + dropTable.encodedLength();
    }

    /** Encodes a query for the value of a key. */
    public int encodeGet(
        final MutableDirectBuffer target, final int offset, final int tableId,
        final DirectBuffer key, final int keyOffset, final int keyLength) {
        get.wrapAndApplyHeader(target, offset, header)
            .tableId(tableId)
            .putKey(key, keyOffset, keyLength);
        return MessageHeaderEncoder.ENCODED_LENGTH + get.encodedLength();
    }

    /** Encodes a query for the keys and values in a range, in key order. */
    public int encodeScan(final MutableDirectBuffer target, final int offset, final int tableId, final ScanRange range) {
        scan.wrapAndApplyHeader(target, offset, header)
            .tableId(tableId)
            .direction(range.isReverse() ? ScanDirection.REVERSE : ScanDirection.FORWARD)
            .rowsMax(range.rowsMax())
            .bytesMax(range.bytesMax())
            .putPrefix(range.prefix().buffer(), range.prefix().offset(), range.prefix().length())
            .putFromKey(range.from().buffer(), range.from().offset(), range.from().length())
            .putToKey(range.to().buffer(), range.to().offset(), range.to().length())
            .putStartAfter(range.startAfter().buffer(), range.startAfter().offset(), range.startAfter().length());
        return MessageHeaderEncoder.ENCODED_LENGTH + scan.encodedLength();
    }

    /** Encodes a query for the id of a named table. */
    public int encodeTableByName(
        final MutableDirectBuffer target, final int offset, final DirectBuffer name, final int nameOffset, final int nameLength) {
        tableByName.wrapAndApplyHeader(target, offset, header).putName(name, nameOffset, nameLength);
        return MessageHeaderEncoder.ENCODED_LENGTH + tableByName.encodedLength();
    }

    /**
     * Encodes a query for the names and ids of the user tables.
     *
     * @param rowsMax the maximum number of tables to list, or 0 for all.
     */
    public int encodeListTables(final MutableDirectBuffer target, final int offset, final int rowsMax) {
        listTables.wrapAndApplyHeader(target, offset, header).rowsMax(rowsMax);
        return MessageHeaderEncoder.ENCODED_LENGTH + listTables.encodedLength();
    }

    /** Encodes a query for the exact number of unexpired keys in a table. Read the result with {@link KeyValueReplies#number()}. */
    public int encodeCount(final MutableDirectBuffer target, final int offset, final int tableId) {
        count.wrapAndApplyHeader(target, offset, header).tableId(tableId);
        return MessageHeaderEncoder.ENCODED_LENGTH + count.encodedLength();
    }
}
