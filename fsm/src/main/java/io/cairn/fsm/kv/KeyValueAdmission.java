package io.cairn.fsm.kv;

import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Limits;
import io.cairn.fsm.census.BatchCensus;
import io.cairn.fsm.census.BatchSummary;
import io.cairn.fsm.codec.BatchDecoder;
import io.cairn.fsm.codec.DeleteDecoder;
import io.cairn.fsm.codec.DeleteRangeDecoder;
import io.cairn.fsm.codec.DropTableDecoder;
import io.cairn.fsm.codec.GetDecoder;
import io.cairn.fsm.codec.GrantLeaseDecoder;
import io.cairn.fsm.codec.MessageHeaderDecoder;
import io.cairn.fsm.codec.RenewLeaseDecoder;
import io.cairn.fsm.codec.RevokeLeaseDecoder;
import io.cairn.fsm.command.BatchReader;
import io.cairn.fsm.command.CommandReader;
import io.cairn.fsm.command.StoredValue;
import io.cairn.fsm.key.IndexKeys;
import io.cairn.fsm.lease.LeaseCommands;
import io.cairn.fsm.page.PageArena;
import io.cairn.fsm.page.PageDescriptor;
import io.cairn.fsm.rules.FeatureLevel;
import org.agrona.DirectBuffer;

import java.util.function.IntPredicate;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * Validates key-value commands before they are logged and estimates their cost in pages and ticks. Of the state, it knows only its size and which
 * tables have indexes. Owned by the Sequencer thread.
 */
public final class KeyValueAdmission {
    /**
     * Pages reserved per written key: copies of its leaf and a sibling, and a new leaf for a split. The admission headroom covers branch pages and
     * shared overflow pages.
     */
    private static final int PAGES_PER_KEY = 3;
    /** Pages reserved per long key. This is higher because few long keys fit in a branch page. */
    private static final int PAGES_PER_LONG_KEY = 8;
    private static final int LONG_KEY_BYTES = 128;
    /** Extra pages reserved per command, for changes to the expiry index and for the session's cached reply. */
    private static final int OVERHEAD_PAGES = 6;
    /** Pages reserved for removing an expiry index row: copies of its leaf and a sibling. */
    private static final int PAGES_PER_REMOVED_EXPIRY = 2;
    /** The same for deleting the certificate of a table's indexes. */
    private static final int PAGES_PER_CERTIFICATE = 2;
    /** An upper bound on the bytes that an entry's slot and headers take in a leaf. */
    private static final int ENTRY_OVERHEAD_BYTES = 48;
    /** Pages reserved per range delete: copies of the root-to-leaf paths at both ends of the range, and of expiry index pages. */
    private static final int PAGES_PER_RANGE = 160;
    /** Pages reserved to grant or renew a lease, which changes three rows. */
    private static final int PAGES_PER_LEASE = 3 * PAGES_PER_KEY + OVERHEAD_PAGES;

    private final CommandReader reader = new CommandReader(Limits.KEY_BYTES_MAX);
    /** Detects keys that feature level 0 does not support, by accepting only keys that fit in a page. */
    private final CommandReader baseReader;
    private final int shortKeyBytesMax;
    private final int valueBytesMax;
    private final PageArena arena;
    private final int pageSize;
    private final IntPredicate mayNote;
    private final int inlineLengthMax;
    private final BatchSummary summary = new BatchSummary();

    /** Sums over the operations of the batch being read: the pages that they may allocate, and the keys that do not fit in a page. */
    private int operationPages;
    private int longKeys;

    public KeyValueAdmission(final int valueBytesMax, final PageArena arena, final IntPredicate mayNote) {
        this.mayNote = mayNote;
        this.valueBytesMax = valueBytesMax;
        this.arena = arena;
        pageSize = arena.pageSize();
        shortKeyBytesMax = PageDescriptor.keyLengthMax(pageSize);
        baseReader = new CommandReader(shortKeyBytesMax);
        inlineLengthMax = PageDescriptor.inlineLengthMax(pageSize) - StoredValue.EXPIRING_HEADER;
        reader.batch().onChecked(this::addOperation);
    }

    public int validate(final DirectBuffer command, final int offset, final int length) {
        final int templateId = reader.read(command, offset, length, valueBytesMax);
        if (templateId >= GetDecoder.TEMPLATE_ID) {
            return ApplyStatus.MALFORMED;
        }
        return Math.min(templateId, ApplyStatus.OK);
    }

    /**
     * Implements {@link io.cairn.fsm.StateMachine#pagesBound}. The command has already been validated, so its key length can be read directly; only
     * batches are decoded again.
     */
    public int pagesBound(final DirectBuffer command, final int offset, final int length) {
        final int templateId = command.getShort(offset + MessageHeaderDecoder.templateIdEncodingOffset(), LITTLE_ENDIAN) & 0xFFFF;
        return switch (templateId) {
            case DeleteDecoder.TEMPLATE_ID -> -(leafPages(firstLength(command, offset)) + OVERHEAD_PAGES +
                (mayNote.test(CommandReader.tableOfSetKey(command, offset, length)) ? PAGES_PER_CERTIFICATE : 0));
            case DeleteRangeDecoder.TEMPLATE_ID, DropTableDecoder.TEMPLATE_ID, RevokeLeaseDecoder.TEMPLATE_ID -> -PAGES_PER_RANGE;
            case GrantLeaseDecoder.TEMPLATE_ID -> PAGES_PER_LEASE;
            // A renewal adds nothing. It counts as a delete, so that leases outlast a full state or disk.
            case RenewLeaseDecoder.TEMPLATE_ID -> -PAGES_PER_LEASE;
            case BatchDecoder.TEMPLATE_ID -> readBatch(command, offset, length) ? summary.pagesBound : 0;
            default -> keyPages(firstLength(command, offset)) + valuePages(length) + OVERHEAD_PAGES +
                notePages(CommandReader.tableOfSetKey(command, offset, length), firstLength(command, offset));
        };
    }

    /**
     * Estimates the pages that a command adds to the state, as opposed to those that it may copy. A batch is estimated at twice its bytes, plus a
     * page for each long key.
     */
    public int pagesGrowth(final DirectBuffer command, final int offset, final int length) {
        return readBatch(command, offset, length) ? summary.pagesGrowth : Math.max(0, pagesBound(command, offset, length));
    }

    public int ticksBound(final DirectBuffer command, final int offset, final int length) {
        return readBatch(command, offset, length) ? summary.ticksBound : 0;
    }

    public int featureLevel(final DirectBuffer command, final int offset, final int length) {
        if (readBatch(command, offset, length)) {
            return summary.featureLevel;
        }
        if (LeaseCommands.isCommand(command, offset, length)) {
            return FeatureLevel.LEASES;
        }
        if (length > Limits.CLUSTER_VALUE_BYTES_CAP && reader.read(command, offset, length, valueBytesMax) >= 0 && reader.hasLongValue()) {
            return FeatureLevel.GUARDED_STATE;
        }
        final boolean hasLongKey = length > shortKeyBytesMax && baseReader.read(command, offset, length, valueBytesMax) == ApplyStatus.KEY_TOO_LONG;
        return hasLongKey ? FeatureLevel.EXTENDED_COMMANDS : FeatureLevel.BASE;
    }

    /** Returns true if the command is a valid batch, which {@link #summary} then describes. */
    private boolean readBatch(final DirectBuffer command, final int offset, final int length) {
        return summarize(command, offset, length) != null && summary.status == ApplyStatus.OK;
    }

    /** Validates a batch and computes its costs in one pass. Returns null for any other command, without decoding it. */
    public BatchSummary summarize(final DirectBuffer command, final int offset, final int length) {
        if (length < MessageHeaderDecoder.ENCODED_LENGTH ||
            command.getShort(offset + MessageHeaderDecoder.templateIdEncodingOffset(), LITTLE_ENDIAN) != BatchDecoder.TEMPLATE_ID) {
            return null;
        }
        summary.census.reset(0);
        operationPages = 0;
        longKeys = 0;
        summary.status = validate(command, offset, length);
        if (summary.status == ApplyStatus.OK) {
            finishSummary(reader.batch(), summary.census);
        }
        return summary;
    }

    private void addOperation() {
        final BatchReader batch = reader.batch();
        final int keyBytes = batch.key().length();
        final boolean isNoted = mayNote.test(batch.tableId());
        batch.countOperation(inlineLengthMax, isNoted, summary.census);
        if (batch.kind() == BatchReader.DELETE_RANGE) {
            operationPages += PAGES_PER_RANGE;
        } else if (batch.kind() == BatchReader.DELETE) {
            operationPages += leafPages(keyBytes) + PAGES_PER_REMOVED_EXPIRY;
        } else {
            addKey(keyBytes);
            operationPages += valuePages(batch.value().length()) + PAGES_PER_REMOVED_EXPIRY;
            operationPages += batch.isExpiringPut() ? PAGES_PER_KEY + valuePages(keyBytes) : 0;
            if (isNoted) {
                addKey(IndexKeys.HEADER_BYTES + keyBytes);
            }
        }
    }

    private void addKey(final int keyBytes) {
        operationPages += keyPages(keyBytes);
        longKeys += keyBytes > shortKeyBytesMax ? 1 : 0;
    }

    private void finishSummary(final BatchReader batch, final BatchCensus census) {
        batch.finishCount(census);
        final long growth = PAGES_PER_KEY + OVERHEAD_PAGES + longKeys + 2 * (census.rowBytes + census.rows * ENTRY_OVERHEAD_BYTES) / pageSize;
        int pages = OVERHEAD_PAGES + operationPages + PAGES_PER_CERTIFICATE * (int)census.certificates;
        if (batch.isLarge()) {
            // Its rows share pages. However many they are, a page in use is copied once and split once, and further splits need new bytes.
            final long usedPages = arena.pagesMax() - arena.availablePages();
            pages = (int)Math.min(pages, 2 * (usedPages + growth));
        }
        summary.pagesBound = census.rows == 0 ? -pages : pages;
        summary.pagesGrowth = census.rows == 0 ? 0 : (int)Math.min(pages, growth);
        summary.ticksBound =
            Math.max(batch.expiringPuts() / Limits.EXPIRIES_PER_ENTRY_MAX, batch.expiringKeyBytes() / Limits.EXPIRED_KEY_BYTES_PER_ENTRY);
        summary.featureLevel = featureLevel(batch, census);
        summary.fitsCluster = batch.fitsCluster();
    }

    private int featureLevel(final BatchReader batch, final BatchCensus census) {
        if (batch.countsManyKeys() || reader.hasLongValue()) {
            return FeatureLevel.GUARDED_STATE;
        }
        if (batch.hasDigests()) {
            return FeatureLevel.CHECKED_WRITES;
        }
        if (batch.isLarge()) {
            return FeatureLevel.LARGE_BATCHES;
        }
        if (batch.hasLeaseConditions()) {
            return FeatureLevel.LEASES;
        }
        if (batch.hasExpiryTimes()) {
            return FeatureLevel.RULES;
        }
        final boolean isExtended = census.keyBytesMax > shortKeyBytesMax || batch.hasRangeConditions() || !batch.hasOnlyPutsAndDeletes();
        return isExtended ? FeatureLevel.EXTENDED_COMMANDS : FeatureLevel.BASE;
    }

    private int notePages(final int tableId, final int keyBytes) {
        return mayNote.test(tableId) ? keyPages(IndexKeys.HEADER_BYTES + keyBytes) + PAGES_PER_CERTIFICATE : 0;
    }

    private static int firstLength(final DirectBuffer command, final int offset) {
        final int block = command.getShort(offset + MessageHeaderDecoder.blockLengthEncodingOffset(), LITTLE_ENDIAN) & 0xFFFF;
        return command.getInt(offset + MessageHeaderDecoder.ENCODED_LENGTH + block, LITTLE_ENDIAN);
    }

    /**
     * Returns the pages needed to insert a key. A key that does not fit in a page needs an overflow chain, and a leaf split may need a second chain
     * for the separator.
     */
    private int keyPages(final int keyBytes) {
        return leafPages(keyBytes) + (keyBytes > shortKeyBytesMax ? 2 * valuePages(keyBytes) : 0);
    }

    private static int leafPages(final int keyBytes) {
        return keyBytes > LONG_KEY_BYTES ? PAGES_PER_LONG_KEY : PAGES_PER_KEY;
    }

    /**
     * Returns an upper bound on the overflow pages for a value. Even with its header, each overflow page holds more than three quarters of the page
     * size.
     */
    private int valuePages(final int valueBytes) {
        return valueBytes < pageSize / 4 ? 0 : 1 + valueBytes / (pageSize * 3 / 4);
    }
}
