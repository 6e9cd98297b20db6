package io.cairn.fsm.command;

import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.Limits;
import io.cairn.fsm.LogEntry;
import io.cairn.fsm.census.BatchCensus;
import io.cairn.fsm.codec.BatchDecoder;
import io.cairn.fsm.codec.ConditionType;
import io.cairn.fsm.codec.GroupSizeEncodingDecoder;
import io.cairn.fsm.codec.OperationType;
import io.cairn.fsm.key.IndexKeys;
import io.cairn.fsm.lease.LeaseRules;
import io.cairn.fsm.rules.FeatureLevel;
import io.cairn.fsm.rules.ReplayRules;
import org.agrona.DirectBuffer;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * A flyweight that decodes a batch. Call {@link #check} first to validate the entire batch; the conditions and operations can then be iterated any
 * number of times. Not thread-safe.
 */
public final class BatchReader {
    /** In a group's 16-bit count, this says that the count follows the header as an i32. */
    public static final int WIDE_COUNT = 0xFFFF;
    public static final int COUNT = ConditionType.COUNT.value();
    public static final int EQUAL_WITH_EXPIRY = ConditionType.EQUAL_WITH_EXPIRY.value();
    public static final int LEASE = ConditionType.LEASE.value();
    public static final int PUT = OperationType.PUT.value();
    public static final int DELETE = OperationType.DELETE.value();
    public static final int INCREMENT = OperationType.INCREMENT.value();
    public static final int DELETE_RANGE = OperationType.DELETE_RANGE.value();

    private static final int DIGEST = ConditionType.DIGEST.value();
    private static final int DIGEST_WITH_EXPIRY = ConditionType.DIGEST_WITH_EXPIRY.value();
    private static final int RANGE = ConditionType.RANGE.value();
    private static final int RANGE_WITH_EXPIRIES = ConditionType.RANGE_WITH_EXPIRIES.value();
    private static final int PUT_UNTIL = OperationType.PUT_UNTIL.value();
    private static final int CONDITION_BLOCK = BatchDecoder.ConditionsDecoder.sbeBlockLength();
    private static final int OPERATION_BLOCK = BatchDecoder.OperationsDecoder.sbeBlockLength();

    private final int keyBytesMax;
    private final VarDataReader reader = new VarDataReader();
    private final Bytes key = new Bytes();
    private final Bytes value = new Bytes();
    private final DigestOperand digest = new DigestOperand();
    /** Runs before each condition or operation is decoded, unless it is null. */
    private Runnable betweenRows;
    /** Runs at each valid operation during {@link #check}, unless it is null. */
    private Runnable onChecked;
    private DirectBuffer buffer;
    private int end;
    private int conditionsOffset;
    private int conditions;
    private int conditionBlock;
    private int operationsOffset;
    private int operations;
    private int operationBlock;
    private int tableId;
    private int kind;
    private long number;
    private long timestampMs;
    private boolean isPutUntil;
    private boolean hasExpiryTimes;
    private boolean hasLeaseConditions;
    private boolean hasDigests;
    private long digestedBytes;
    private int rangeConditions;
    private long countedKeys;
    private int increments;
    private int rangeDeletes;
    private int expiringPuts;
    private int expiringKeyBytes;
    private int longestKeyBytes;
    private int longestValueBytes;
    private boolean writesOneTable;

    BatchReader(final int keyBytesMax) {
        this.keyBytesMax = keyBytesMax;
    }

    /**
     * Wraps a batch and validates every length and limit in its conditions and operations.
     *
     * @param offset the start of the conditions group.
     * @param end the offset just past the message.
     * @return the offset just past the last operation, or a negative {@link ApplyStatus}.
     */
    int check(final DirectBuffer buffer, final int offset, final int end, final int valueBytesMax) {
        this.buffer = buffer;
        this.end = end;
        timestampMs = 0;
        hasExpiryTimes = false;
        hasLeaseConditions = false;
        hasDigests = false;
        digestedBytes = 0;
        digest.reset();
        longestKeyBytes = 0;
        longestValueBytes = 0;
        reader.wrap(buffer, offset, end);
        final int conditionsHeader = reader.block(GroupSizeEncodingDecoder.ENCODED_LENGTH);
        if (conditionsHeader < 0) {
            return ApplyStatus.MALFORMED;
        }
        conditions = readCount(conditionsHeader);
        conditionBlock = groupBlock(conditionsHeader);
        conditionsOffset = reader.limit();
        final int conditionsStatus = checkConditions(valueBytesMax);
        if (conditionsStatus < 0) {
            return conditionsStatus;
        }
        final int operationsHeader = reader.block(GroupSizeEncodingDecoder.ENCODED_LENGTH);
        if (operationsHeader < 0) {
            return ApplyStatus.MALFORMED;
        }
        operations = readCount(operationsHeader);
        operationBlock = groupBlock(operationsHeader);
        operationsOffset = reader.limit();
        final int operationsStatus = checkOperations(valueBytesMax);
        return operationsStatus < 0 ? operationsStatus : reader.limit();
    }

    /**
     * Sets the log time of the batch's entry, which defaults to 0. A put with an absolute expiry time is decoded relative to this time: as a put with
     * a TTL, or as a delete if the expiry time has passed.
     */
    public void timestampMs(final long value) {
        timestampMs = value;
    }

    public int conditions() {
        return conditions;
    }

    public int operations() {
        return operations;
    }

    /** Returns true if the batch exceeds a limit of the feature levels below {@link FeatureLevel#LARGE_BATCHES}. */
    public boolean isLarge() {
        return hasManyRows() || countedKeys > Limits.BATCH_COUNTED_KEYS_MAX;
    }

    /** Like {@link #isLarge}, whatever the batch counts. */
    public boolean hasManyRows() {
        return Math.max(conditions, operations) > Limits.BATCH_OPERATIONS_MAX || Math.max(rangeConditions, rangeDeletes) > Limits.BATCH_RANGES_MAX;
    }

    /** Returns true if the batch counts more keys than the feature levels below {@link FeatureLevel#GUARDED_STATE} allow. */
    public boolean countsManyKeys() {
        // Without digests, a transaction has a condition for each row that it scanned, so its bytes already bound the keys that it counts.
        return countedKeys - (conditions - rangeConditions) > Limits.BATCH_COUNTED_KEYS_MAX;
    }

    /** Returns false if the rules of this entry do not know a batch of this size, or its conditions. */
    public boolean isAllowedIn(final LogEntry entry) {
        final int level = entry.featureLevel();
        final boolean isSizeAllowed = ReplayRules.appliesLargeBatches(level) || !isLarge();
        final boolean areCountsAllowed = ReplayRules.countsAlongEdges(level) || !countsManyKeys();
        return isSizeAllowed && areCountsAllowed && (level >= FeatureLevel.CHECKED_WRITES || !hasDigests);
    }

    public boolean fitsCluster() {
        return conditions + operations <= Limits.CLUSTER_BATCH_ROWS_MAX && rangeDeletes <= Limits.BATCH_RANGES_MAX &&
            digestedBytes <= Limits.CLUSTER_BATCH_DIGESTED_BYTES_MAX;
    }

    public int increments() {
        return increments;
    }

    public void firstCondition() {
        reader.wrap(buffer, conditionsOffset, end);
        digest.reset();
    }

    public void firstOperation() {
        reader.wrap(buffer, operationsOffset, end);
    }

    public int position() {
        return reader.limit();
    }

    /** Rewinds the reader to an offset that {@link #position()} returned earlier. */
    public void position(final int value) {
        reader.wrap(buffer, value, end);
    }

    public void betweenRows(final Runnable action) {
        betweenRows = action;
    }

    public void onChecked(final Runnable action) {
        onChecked = action;
    }

    /** Adds the current operation to a census. A row of more than {@code inlineLengthMax} bytes is large. */
    public void countOperation(final int inlineLengthMax, final boolean isNoted, final BatchCensus census) {
        if (isNoted && tableId != census.lastNotedTableId || isPutUntil() && LeaseRules.isId(number)) {
            census.lastNotedTableId = tableId;
            census.certificates++;
        }
        if (kind == DELETE_RANGE) {
            census.rangeDeletes++;
        } else if (kind == DELETE) {
            census.deletes++;
        } else {
            final int rows = isExpiringPut() ? 2 : 1;
            final int rowBytes = key.length() + value.length();
            census.rows += rows;
            census.rowBytes += rowBytes + (rows - 1) * key.length();
            census.largeRows += rowBytes > inlineLengthMax ? rows : 0;
            if (isNoted) {
                final int noteBytes = IndexKeys.HEADER_BYTES + key.length();
                census.rows++;
                census.rowBytes += noteBytes;
                census.largeRows += noteBytes > inlineLengthMax ? 1 : 0;
            }
        }
    }

    /** Completes a census whose operations have all been added. */
    public void finishCount(final BatchCensus census) {
        census.operations = operations;
        census.keyBytesMax = longestKeyBytes;
    }

    public boolean isExpiringPut() {
        return kind == PUT && number > 0;
    }

    /** Returns true if all operations are on the same table. */
    public boolean writesOneTable() {
        return writesOneTable;
    }

    /** Runs the action of {@link #betweenRows(Runnable)}. A condition calls this for each row or page that it reads. */
    public void onProgress() {
        if (betweenRows != null) {
            betweenRows.run();
        }
    }

    private int nextBlock(final int length) {
        onProgress();
        return reader.block(length);
    }

    public boolean nextCondition() {
        final int block = nextBlock(conditionBlock);
        if (block < 0) {
            return false;
        }
        tableId = buffer.getInt(block + BatchDecoder.ConditionsDecoder.tableIdEncodingOffset(), LITTLE_ENDIAN);
        kind = buffer.getByte(block + BatchDecoder.ConditionsDecoder.kindEncodingOffset()) & 0xFF;
        if (!reader.next(key) || !reader.next(value)) {
            return false;
        }
        if (isValueDigest()) {
            return digest.readValue(value, kind == DIGEST_WITH_EXPIRY);
        }
        if (isRangeDigest()) {
            return digest.readRange(value, kind == RANGE_WITH_EXPIRIES);
        }
        final boolean hasNumber = kind == COUNT || kind == EQUAL_WITH_EXPIRY || kind == LEASE;
        return !hasNumber || splitNumber();
    }

    /**
     * Moves the leading 64-bit number of a condition's operand into {@link #number()}. The remaining bytes, a range end or an expected value, stay in
     * {@link #value()}. Returns false if the operand is malformed.
     */
    private boolean splitNumber() {
        if (value.length() < Long.BYTES) {
            return false;
        }
        number = buffer.getLong(value.offset(), LITTLE_ENDIAN);
        value.wrap(buffer, value.offset() + Long.BYTES, value.length() - Long.BYTES);
        return number >= 0;
    }

    public boolean nextOperation() {
        final int block = nextBlock(operationBlock);
        if (block < 0) {
            return false;
        }
        tableId = buffer.getInt(block + BatchDecoder.OperationsDecoder.tableIdEncodingOffset(), LITTLE_ENDIAN);
        kind = buffer.getByte(block + BatchDecoder.OperationsDecoder.kindEncodingOffset()) & 0xFF;
        number = buffer.getLong(block + BatchDecoder.OperationsDecoder.ttlMsEncodingOffset(), LITTLE_ENDIAN);
        isPutUntil = kind == PUT_UNTIL;
        if (isPutUntil) {
            kind = number > timestampMs ? PUT : DELETE;
            number = number == Long.MAX_VALUE ? 0 : number - timestampMs;
        }
        return reader.next(key) && reader.next(value);
    }

    public int tableId() {
        return tableId;
    }

    public int kind() {
        return kind;
    }

    /** Returns the TTL of a put, the delta of an increment, or the key count, expiry time or lease that a condition expects. */
    public long number() {
        return number;
    }

    /** Returns true if the current operation was encoded as a put with an absolute expiry time. */
    public boolean isPutUntil() {
        return isPutUntil;
    }

    /** Returns true if any condition or operation in the batch has an absolute expiry time. */
    public boolean hasExpiryTimes() {
        return hasExpiryTimes;
    }

    public boolean hasLeaseConditions() {
        return hasLeaseConditions;
    }

    public boolean hasRangeConditions() {
        return rangeConditions > 0;
    }

    public boolean hasDigests() {
        return hasDigests;
    }

    /** Returns true if the current condition is on the {@link #digest()} of a key's value. */
    public boolean isValueDigest() {
        return kind == DIGEST || kind == DIGEST_WITH_EXPIRY;
    }

    /** Returns true if the current condition is on the {@link #digest()} of the range from {@link #key()} to {@link #value()}. */
    public boolean isRangeDigest() {
        return kind == RANGE || kind == RANGE_WITH_EXPIRIES;
    }

    public DigestOperand digest() {
        return digest;
    }

    public boolean hasIncrements() {
        return increments > 0;
    }

    public boolean hasOnlyPutsAndDeletes() {
        return increments == 0 && rangeDeletes == 0;
    }

    public int expiringPuts() {
        return expiringPuts;
    }

    public int expiringKeyBytes() {
        return expiringKeyBytes;
    }

    public Bytes key() {
        return key;
    }

    public Bytes value() {
        return value;
    }

    private int checkConditions(final int valueBytesMax) {
        if (conditions < 0 || conditionBlock < CONDITION_BLOCK) {
            return ApplyStatus.MALFORMED;
        }
        rangeConditions = 0;
        countedKeys = 0;
        for (int i = 0; i < conditions; i++) {
            if (!nextCondition() || kind > RANGE_WITH_EXPIRIES) {
                return ApplyStatus.MALFORMED;
            }
            final boolean isRange = kind == COUNT || isRangeDigest();
            final int status = isRange ? checkBounds() : kind == LEASE ? checkLease() : checkKeyAndValue(valueBytesMax);
            if (status < 0) {
                return status;
            }
            hasExpiryTimes |= kind == EQUAL_WITH_EXPIRY;
            rangeConditions += isRange ? 1 : 0;
            if (kind == COUNT) {
                countedKeys += Math.min(number, Integer.MAX_VALUE);
            } else if (kind >= DIGEST) {
                hasDigests = true;
                digestedBytes += isRange ? digest.rangeCostBytes() : digest.valueLength();
            }
        }
        return digestedBytes > Limits.BATCH_DIGESTED_BYTES_MAX ? ApplyStatus.BATCH_TOO_LARGE : ApplyStatus.OK;
    }

    private int checkOperations(final int valueBytesMax) {
        if (operations < 0 || operationBlock < OPERATION_BLOCK) {
            return ApplyStatus.MALFORMED;
        }
        increments = 0;
        rangeDeletes = 0;
        expiringPuts = 0;
        expiringKeyBytes = 0;
        writesOneTable = true;
        for (int i = 0; i < operations; i++) {
            final int previousTableId = tableId;
            if (!nextOperation() || kind > DELETE_RANGE) {
                return ApplyStatus.MALFORMED;
            }
            if (number < 0 && kind != INCREMENT) {
                return ApplyStatus.MALFORMED;
            }
            final int status = kind == DELETE_RANGE ? checkBounds() : checkKeyAndValue(valueBytesMax);
            if (status < 0) {
                return status;
            }
            hasExpiryTimes |= isPutUntil;
            increments += kind == INCREMENT ? 1 : 0;
            rangeDeletes += kind == DELETE_RANGE ? 1 : 0;
            if (isExpiringPut()) {
                expiringPuts++;
                expiringKeyBytes += key.length();
            }
            writesOneTable &= i == 0 || tableId == previousTableId;
            if (onChecked != null) {
                onChecked.run();
            }
        }
        // Each increment is compared with every range delete before it.
        return increments > 0 && rangeDeletes > Limits.BATCH_RANGES_MAX ? ApplyStatus.BATCH_TOO_LARGE : ApplyStatus.OK;
    }

    private int checkLease() {
        hasLeaseConditions = true;
        return key.isEmpty() && value.isEmpty() && LeaseRules.isId(number) ? ApplyStatus.OK : ApplyStatus.MALFORMED;
    }

    private int checkBounds() {
        longestKeyBytes = Math.max(longestKeyBytes, Math.max(key.length(), value.length()));
        return longestKeyBytes > keyBytesMax ? ApplyStatus.KEY_TOO_LONG : ApplyStatus.OK;
    }

    private int checkKeyAndValue(final int valueBytesMax) {
        longestKeyBytes = Math.max(longestKeyBytes, key.length());
        longestValueBytes = Math.max(longestValueBytes, value.length());
        return CommandReader.checkRow(key, keyBytesMax, value.length(), valueBytesMax);
    }

    int longestValueBytes() {
        return longestValueBytes;
    }

    /** Returns the count of the group whose header was just read, or -1 if it is malformed. */
    private int readCount(final int header) {
        final int count = buffer.getShort(header + GroupSizeEncodingDecoder.numInGroupEncodingOffset(), LITTLE_ENDIAN) & 0xFFFF;
        if (count != WIDE_COUNT) {
            return count;
        }
        final int wideOffset = reader.block(Integer.BYTES);
        final int wideCount = wideOffset < 0 ? -1 : buffer.getInt(wideOffset, LITTLE_ENDIAN);
        // This form is new at feature level 6, so a batch that is allowed below it must not use it.
        return wideCount < WIDE_COUNT ? -1 : wideCount;
    }

    private int groupBlock(final int header) {
        return buffer.getShort(header + GroupSizeEncodingDecoder.blockLengthEncodingOffset(), LITTLE_ENDIAN) & 0xFFFF;
    }
}
