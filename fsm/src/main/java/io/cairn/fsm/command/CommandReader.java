package io.cairn.fsm.command;

import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.Limits;
import io.cairn.fsm.ScanRange;
import io.cairn.fsm.census.BatchCensus;
import io.cairn.fsm.codec.BatchDecoder;
import io.cairn.fsm.codec.CompareAndSetDecoder;
import io.cairn.fsm.codec.CountDecoder;
import io.cairn.fsm.codec.CountRangeDecoder;
import io.cairn.fsm.codec.CreateTableDecoder;
import io.cairn.fsm.codec.DeleteDecoder;
import io.cairn.fsm.codec.DeleteRangeDecoder;
import io.cairn.fsm.codec.DropTableDecoder;
import io.cairn.fsm.codec.EstimateSizeDecoder;
import io.cairn.fsm.codec.GetDecoder;
import io.cairn.fsm.codec.GetManyDecoder;
import io.cairn.fsm.codec.IncrementDecoder;
import io.cairn.fsm.codec.ListTablesDecoder;
import io.cairn.fsm.codec.MessageHeaderDecoder;
import io.cairn.fsm.codec.PutDecoder;
import io.cairn.fsm.codec.PutIfAbsentDecoder;
import io.cairn.fsm.codec.ScanDecoder;
import io.cairn.fsm.codec.ScanDirection;
import io.cairn.fsm.codec.ScanKeysDecoder;
import io.cairn.fsm.codec.TableByNameDecoder;
import io.cairn.fsm.rules.ReplayRules;
import org.agrona.DirectBuffer;

import java.util.function.IntPredicate;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * A flyweight that decodes a command or query in place and validates every length and limit, so that its fields are safe to use. The same code checks
 * a command before it is logged and when it is applied; only the value length limit differs. Not thread-safe.
 */
public final class CommandReader {
    private final int keyBytesMax;
    private final VarDataReader reader = new VarDataReader();
    private final BatchReader batch;
    private final KeyListReader keys = new KeyListReader();
    private final LeaseReader lease = new LeaseReader();
    private final ScanRange range = new ScanRange();
    private final Bytes key = new Bytes();
    private final Bytes value = new Bytes();
    private final Bytes second = new Bytes();
    private int tableId;
    private long number;
    private int longestValueBytes;

    /** Creates a reader that rejects keys and range bounds longer than {@code keyBytesMax}. */
    public CommandReader(final int keyBytesMax) {
        this.keyBytesMax = keyBytesMax;
        batch = new BatchReader(keyBytesMax);
    }

    /**
     * Decodes and validates a message, including its header.
     *
     * @return the message's SBE template id, or a negative {@link ApplyStatus} if the message is invalid.
     */
    public int read(final DirectBuffer buffer, final int offset, final int length, final int valueBytesMax) {
        longestValueBytes = 0;
        if (length < MessageHeaderDecoder.ENCODED_LENGTH) {
            return ApplyStatus.MALFORMED;
        }
        final int blockLength = unsignedShort(buffer, offset + MessageHeaderDecoder.blockLengthEncodingOffset());
        final int templateId = unsignedShort(buffer, offset + MessageHeaderDecoder.templateIdEncodingOffset());
        final int schemaId = unsignedShort(buffer, offset + MessageHeaderDecoder.schemaIdEncodingOffset());
        if (schemaId != MessageHeaderDecoder.SCHEMA_ID) {
            return ApplyStatus.MALFORMED;
        }
        reader.wrap(buffer, offset + MessageHeaderDecoder.ENCODED_LENGTH, offset + length);
        final int block = reader.block(blockLength);
        if (block < 0) {
            return ApplyStatus.MALFORMED;
        }
        final int status = body(templateId, buffer, block, blockLength, valueBytesMax);
        if (status < 0) {
            return status;
        }
        final int version = unsignedShort(buffer, offset + MessageHeaderDecoder.versionEncodingOffset());
        if (reader.limit() != offset + length && version <= MessageHeaderDecoder.SCHEMA_VERSION) {
            return ApplyStatus.MALFORMED;
        }
        return templateId;
    }

    /**
     * Like {@link #read}, for a logged command, with the limit on values of its feature level.
     *
     * @hidden
     */
    public int readLogged(final DirectBuffer buffer, final int offset, final int length, final int featureLevel) {
        return read(buffer, offset, length, ReplayRules.appliesLongValues(featureLevel) ? Limits.VALUE_BYTES_CAP : Limits.CLUSTER_VALUE_BYTES_CAP);
    }

    /**
     * Returns true if the valid message that was just read has a value of over {@link Limits#CLUSTER_VALUE_BYTES_CAP}.
     *
     * @hidden
     */
    public boolean hasLongValue() {
        return longestValueBytes > Limits.CLUSTER_VALUE_BYTES_CAP;
    }

    /** Returns the id of the table that the message refers to. */
    public int tableId() {
        return tableId;
    }

    /** Returns the message's TTL, increment delta or result limit, depending on its type. */
    public long number() {
        return number;
    }

    /** Returns the message's key, lower range bound or table name, depending on its type. */
    public Bytes key() {
        return key;
    }

    /** Returns the value that the command writes. */
    public Bytes value() {
        return value;
    }

    /** Returns the expected value of a compare-and-set, or the upper bound of a range. */
    public Bytes second() {
        return second;
    }

    /**
     * Counts the operations of the batch that was just read, with a note for each key that is set in one of the given tables. A row of more than
     * {@code inlineLengthMax} bytes is large.
     */
    public void countBatch(final int inlineLengthMax, final IntPredicate mayNote, final BatchCensus census) {
        census.reset(batch.operations());
        batch.firstOperation();
        for (int i = 0; i < batch.operations(); i++) {
            batch.nextOperation();
            batch.countOperation(inlineLengthMax, mayNote.test(batch.tableId()), census);
        }
        batch.finishCount(census);
    }

    /** Returns the table of a command for one key or range, without decoding it: each has the id first. For any other it is meaningless. */
    public static int tableOfSetKey(final DirectBuffer command, final int offset, final int length) {
        final int header = MessageHeaderDecoder.ENCODED_LENGTH;
        return length < header + Integer.BYTES ? -1 : command.getInt(offset + header, LITTLE_ENDIAN);
    }

    /** Returns the first table id in the batch that was just read that passes the test, or -1. */
    public int findBatchTable(final IntPredicate test) {
        batch.firstCondition();
        for (int i = 0; i < batch.conditions(); i++) {
            batch.nextCondition();
            if (test.test(batch.tableId())) {
                return batch.tableId();
            }
        }
        batch.firstOperation();
        for (int i = 0; i < batch.operations(); i++) {
            batch.nextOperation();
            if (test.test(batch.tableId())) {
                return batch.tableId();
            }
        }
        return -1;
    }

    /** Returns true if a cluster accepts as many rows as the batch that was just read has. */
    public boolean batchFitsCluster() {
        return batch.fitsCluster();
    }

    public BatchReader batch() {
        return batch;
    }

    public LeaseReader lease() {
        return lease;
    }

    public KeyListReader keys() {
        return keys;
    }

    /** Returns the bounds, direction and limits of a scan. */
    public ScanRange range() {
        return range;
    }

    static int checkKey(final Bytes key, final int keyBytesMax) {
        if (key.isEmpty()) {
            return ApplyStatus.KEY_EMPTY;
        }
        return key.length() > keyBytesMax ? ApplyStatus.KEY_TOO_LONG : ApplyStatus.OK;
    }

    static int checkRow(final Bytes key, final int keyBytesMax, final int valueLength, final int valueBytesMax) {
        final int status = checkKey(key, keyBytesMax);
        return status == ApplyStatus.OK && valueLength > valueBytesMax ? ApplyStatus.VALUE_TOO_LONG : status;
    }

    private int checkBound(final Bytes key) {
        return key.length() > keyBytesMax ? ApplyStatus.KEY_TOO_LONG : ApplyStatus.OK;
    }

    private int body(
        final int templateId, final DirectBuffer buffer, final int block, final int blockLength, final int valueBytesMax) {
        return switch (templateId) {
            case PutDecoder.TEMPLATE_ID -> blockLength < PutDecoder.BLOCK_LENGTH ? ApplyStatus.MALFORMED : put(buffer, block, valueBytesMax);
            case PutIfAbsentDecoder.TEMPLATE_ID ->
                blockLength < PutIfAbsentDecoder.BLOCK_LENGTH ? ApplyStatus.MALFORMED : put(buffer, block, valueBytesMax);
            case GetDecoder.TEMPLATE_ID -> blockLength < GetDecoder.BLOCK_LENGTH ? ApplyStatus.MALFORMED : readKeyCommand(buffer, block);
            case DeleteDecoder.TEMPLATE_ID -> blockLength < DeleteDecoder.BLOCK_LENGTH ? ApplyStatus.MALFORMED : readKeyCommand(buffer, block);
            case IncrementDecoder.TEMPLATE_ID -> blockLength < IncrementDecoder.BLOCK_LENGTH ? ApplyStatus.MALFORMED : increment(buffer, block);
            case CompareAndSetDecoder.TEMPLATE_ID ->
                blockLength < CompareAndSetDecoder.BLOCK_LENGTH ? ApplyStatus.MALFORMED : compareAndSet(buffer, block, valueBytesMax);
            case DeleteRangeDecoder.TEMPLATE_ID -> blockLength < DeleteRangeDecoder.BLOCK_LENGTH ? ApplyStatus.MALFORMED : deleteRange(buffer, block);
            case BatchDecoder.TEMPLATE_ID -> batch(buffer, valueBytesMax);
            case EstimateSizeDecoder.TEMPLATE_ID ->
                blockLength < EstimateSizeDecoder.BLOCK_LENGTH ? ApplyStatus.MALFORMED : estimateSize(buffer, block);
            case ScanDecoder.TEMPLATE_ID, ScanKeysDecoder.TEMPLATE_ID ->
                blockLength < ScanDecoder.BLOCK_LENGTH ? ApplyStatus.MALFORMED : scan(buffer, block);
            case CreateTableDecoder.TEMPLATE_ID, DropTableDecoder.TEMPLATE_ID, TableByNameDecoder.TEMPLATE_ID -> name();
            case ListTablesDecoder.TEMPLATE_ID -> blockLength < ListTablesDecoder.BLOCK_LENGTH ? ApplyStatus.MALFORMED : listTables(buffer, block);
            case GetManyDecoder.TEMPLATE_ID -> blockLength < GetManyDecoder.BLOCK_LENGTH ? ApplyStatus.MALFORMED : getMany(buffer, block);
            case CountDecoder.TEMPLATE_ID -> blockLength < CountDecoder.BLOCK_LENGTH ? ApplyStatus.MALFORMED : count(buffer, block);
            case CountRangeDecoder.TEMPLATE_ID -> blockLength < CountRangeDecoder.BLOCK_LENGTH ? ApplyStatus.MALFORMED : countRange(buffer, block);
            default -> lease.read(templateId, buffer, block, blockLength);
        };
    }

    /** Decodes a put or a put-if-absent, which have the same layout. */
    private int put(final DirectBuffer buffer, final int block, final int valueBytesMax) {
        tableId = buffer.getInt(block + PutDecoder.tableIdEncodingOffset(), LITTLE_ENDIAN);
        number = buffer.getLong(block + PutDecoder.ttlMsEncodingOffset(), LITTLE_ENDIAN);
        if (number < 0 || !reader.next(key) || !reader.next(value)) {
            return ApplyStatus.MALFORMED;
        }
        longestValueBytes = value.length();
        return checkRow(key, keyBytesMax, longestValueBytes, valueBytesMax);
    }

    /** Decodes a get or a delete, which have the same layout. */
    private int readKeyCommand(final DirectBuffer buffer, final int block) {
        tableId = buffer.getInt(block + GetDecoder.tableIdEncodingOffset(), LITTLE_ENDIAN);
        return reader.next(key) ? checkKey(key, keyBytesMax) : ApplyStatus.MALFORMED;
    }

    private int increment(final DirectBuffer buffer, final int block) {
        tableId = buffer.getInt(block + IncrementDecoder.tableIdEncodingOffset(), LITTLE_ENDIAN);
        number = buffer.getLong(block + IncrementDecoder.deltaEncodingOffset(), LITTLE_ENDIAN);
        return reader.next(key) ? checkKey(key, keyBytesMax) : ApplyStatus.MALFORMED;
    }

    private int compareAndSet(final DirectBuffer buffer, final int block, final int valueBytesMax) {
        tableId = buffer.getInt(block + CompareAndSetDecoder.tableIdEncodingOffset(), LITTLE_ENDIAN);
        number = buffer.getLong(block + CompareAndSetDecoder.ttlMsEncodingOffset(), LITTLE_ENDIAN);
        if (number < 0 || !reader.next(key) || !reader.next(second) || !reader.next(value)) {
            return ApplyStatus.MALFORMED;
        }
        longestValueBytes = Math.max(value.length(), second.length());
        return checkRow(key, keyBytesMax, longestValueBytes, valueBytesMax);
    }

    private int deleteRange(final DirectBuffer buffer, final int block) {
        tableId = buffer.getInt(block + DeleteRangeDecoder.tableIdEncodingOffset(), LITTLE_ENDIAN);
        number = buffer.getInt(block + DeleteRangeDecoder.keysMaxEncodingOffset(), LITTLE_ENDIAN);
        return number < 0 ? ApplyStatus.MALFORMED : bounds();
    }

    private int batch(final DirectBuffer buffer, final int valueBytesMax) {
        final int limit = batch.check(buffer, reader.limit(), reader.end(), valueBytesMax);
        if (limit < 0) {
            return limit;
        }
        longestValueBytes = batch.longestValueBytes();
        reader.wrap(buffer, limit, reader.end());
        return ApplyStatus.OK;
    }

    private int scan(final DirectBuffer buffer, final int block) {
        tableId = buffer.getInt(block + ScanDecoder.tableIdEncodingOffset(), LITTLE_ENDIAN);
        final int direction = buffer.getByte(block + ScanDecoder.directionEncodingOffset()) & 0xFF;
        final int rowsMax = buffer.getInt(block + ScanDecoder.rowsMaxEncodingOffset(), LITTLE_ENDIAN);
        final int bytesMax = buffer.getInt(block + ScanDecoder.bytesMaxEncodingOffset(), LITTLE_ENDIAN);
        if (direction > ScanDirection.REVERSE.value() || rowsMax < 0 || bytesMax < 0) {
            return ApplyStatus.MALFORMED;
        }
        range.clear().reverse(direction == ScanDirection.REVERSE.value()).rowsMax(rowsMax).bytesMax(bytesMax);
        if (!reader.next(range.prefix()) || !reader.next(range.from()) || !reader.next(range.to()) || !reader.next(range.startAfter())) {
            return ApplyStatus.MALFORMED;
        }
        final int first = Math.min(checkBound(range.prefix()), checkBound(range.from()));
        return Math.min(first, Math.min(checkBound(range.to()), checkBound(range.startAfter())));
    }

    private int getMany(final DirectBuffer buffer, final int block) {
        tableId = buffer.getInt(block + GetManyDecoder.tableIdEncodingOffset(), LITTLE_ENDIAN);
        number = buffer.getInt(block + GetManyDecoder.bytesMaxEncodingOffset(), LITTLE_ENDIAN);
        final int limit = number < 0 ? ApplyStatus.MALFORMED : keys.check(buffer, reader.limit(), reader.end(), keyBytesMax);
        if (limit < 0) {
            return limit;
        }
        reader.wrap(buffer, limit, reader.end());
        return ApplyStatus.OK;
    }

    /** The optional limit on due keys follows the message, where a release that does not know it refuses the query instead of ignoring it. */
    private int count(final DirectBuffer buffer, final int block) {
        tableId = buffer.getInt(block + CountDecoder.tableIdEncodingOffset(), LITTLE_ENDIAN);
        final int limit = reader.block(Integer.BYTES);
        number = limit < 0 ? Long.MAX_VALUE : Integer.toUnsignedLong(buffer.getInt(limit, LITTLE_ENDIAN));
        key.wrap(buffer, block, 0);
        second.wrap(buffer, block, 0);
        return ApplyStatus.OK;
    }

    private int countRange(final DirectBuffer buffer, final int block) {
        tableId = buffer.getInt(block + CountRangeDecoder.tableIdEncodingOffset(), LITTLE_ENDIAN);
        number = buffer.getLong(block + CountRangeDecoder.workMaxEncodingOffset(), LITTLE_ENDIAN);
        return number < 0 ? ApplyStatus.MALFORMED : bounds();
    }

    private int estimateSize(final DirectBuffer buffer, final int block) {
        tableId = buffer.getInt(block + EstimateSizeDecoder.tableIdEncodingOffset(), LITTLE_ENDIAN);
        return bounds();
    }

    private int bounds() {
        return reader.next(key) && reader.next(second) ? Math.min(checkBound(key), checkBound(second)) : ApplyStatus.MALFORMED;
    }

    private int name() {
        if (!reader.next(key)) {
            return ApplyStatus.MALFORMED;
        }
        if (key.isEmpty() || key.length() > Limits.TABLE_NAME_BYTES_MAX || key.buffer().getByte(key.offset()) == '$') {
            return ApplyStatus.TABLE_NAME_INVALID;
        }
        for (int i = 0; i < key.length(); i++) {
            final byte character = key.buffer().getByte(key.offset() + i);
            if (character <= ' ' || character > '~') {
                return ApplyStatus.TABLE_NAME_INVALID;
            }
        }
        return ApplyStatus.OK;
    }

    private int listTables(final DirectBuffer buffer, final int block) {
        number = buffer.getInt(block + ListTablesDecoder.rowsMaxEncodingOffset(), LITTLE_ENDIAN);
        return number < 0 ? ApplyStatus.MALFORMED : ApplyStatus.OK;
    }

    private static int unsignedShort(final DirectBuffer buffer, final int offset) {
        return buffer.getShort(offset, LITTLE_ENDIAN) & 0xFFFF;
    }
}
