package io.cairn.fsm;

import io.cairn.fsm.codec.BatchDecoder;
import io.cairn.fsm.codec.DeleteDecoder;
import io.cairn.fsm.codec.DeleteRangeDecoder;
import io.cairn.fsm.codec.DropTableDecoder;
import io.cairn.fsm.codec.GetDecoder;
import io.cairn.fsm.codec.MessageHeaderDecoder;
import io.cairn.fsm.page.PageDescriptor;
import org.agrona.DirectBuffer;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * What is known about a command before it is logged: whether it may be, and what it may cost. Pure. Owner: the admitting thread.
 */
final class KeyValueAdmission {
    /** A leaf and its sibling to copy, and one to split into, per key that is set; inner and shared pages are the headroom's business. */
    private static final int PAGES_PER_KEY = 3;
    /** More where keys are so long that few of them share an inner page. */
    private static final int PAGES_PER_LONG_KEY = 8;
    private static final int LONG_KEY_BYTES = 128;
    /** Beside the key itself: rows of the expiry index that come and go, and the reply that a session keeps. */
    private static final int PAGES_BESIDE = 6;
    /** The leaf of the expiry index that loses a row, and its sibling. */
    private static final int PAGES_PER_REMOVED_EXPIRY = 2;
    /** More than the slot and the headers of an entry. */
    private static final int ENTRY_OVERHEAD_BYTES = 48;
    /** Copies of a path at either end of a removed range, and of the expiry index. */
    private static final int PAGES_PER_RANGE = 160;

    private final CommandReader reader = new CommandReader(Limits.KEY_BYTES_MAX);
    /** Takes only the keys that fit into a page, as feature level 0 does. */
    private final CommandReader baseReader;
    private final int shortKeyBytesMax;
    private final int valueBytesMax;
    private final int pageSize;

    KeyValueAdmission(final int valueBytesMax, final int pageSize) {
        this.valueBytesMax = valueBytesMax;
        this.pageSize = pageSize;
        shortKeyBytesMax = PageDescriptor.keyLengthMax(pageSize);
        baseReader = new CommandReader(shortKeyBytesMax);
    }

    int validate(final DirectBuffer command, final int offset, final int length) {
        final int templateId = reader.read(command, offset, length, valueBytesMax);
        if (templateId >= GetDecoder.TEMPLATE_ID) {
            return ApplyStatus.MALFORMED;
        }
        return Math.min(templateId, ApplyStatus.OK);
    }

    /** The command was accepted before, so its first length is where it says and within the message: all but batches need no second decoding. */
    int pagesBound(final DirectBuffer command, final int offset, final int length) {
        final int templateId = command.getShort(offset + MessageHeaderDecoder.templateIdEncodingOffset(), LITTLE_ENDIAN) & 0xFFFF;
        switch (templateId) {
            case DeleteDecoder.TEMPLATE_ID:
                return -(leafPages(firstLength(command, offset)) + PAGES_BESIDE);
            case DeleteRangeDecoder.TEMPLATE_ID, DropTableDecoder.TEMPLATE_ID:
                return -PAGES_PER_RANGE;
            case BatchDecoder.TEMPLATE_ID:
                return reader.read(command, offset, length, valueBytesMax) < 0 ? 0 : batchPages(reader.batch());
            default:
                return keyPages(firstLength(command, offset)) + valuePages(length) + PAGES_BESIDE;
        }
    }

    /** What a command adds to the state, rather than what it may copy. For a batch: twice its bytes, and the pages of its long keys. */
    int pagesGrowth(final DirectBuffer command, final int offset, final int length) {
        final int bound = pagesBound(command, offset, length);
        if (bound < 0 || !readBatch(command, offset, length)) {
            return Math.max(0, bound);
        }
        final BatchReader batch = reader.batch();
        long bytes = 0;
        int pages = PAGES_PER_KEY + PAGES_BESIDE;
        batch.firstOperation();
        for (int i = 0; i < batch.operations(); i++) {
            batch.nextOperation();
            if (batch.kind() == BatchReader.PUT || batch.kind() == BatchReader.INCREMENT) {
                final int rows = isExpiringPut(batch) ? 2 : 1;
                bytes += rows * (ENTRY_OVERHEAD_BYTES + batch.key().length()) + batch.value().length();
                pages += batch.key().length() > shortKeyBytesMax ? 1 : 0;
            }
        }
        return (int)Math.min(bound, pages + 2 * bytes / pageSize);
    }

    int ticksBound(final DirectBuffer command, final int offset, final int length) {
        if (!readBatch(command, offset, length)) {
            return 0;
        }
        final BatchReader batch = reader.batch();
        return Math.max(batch.expiringPuts() / Limits.EXPIRIES_PER_ENTRY_MAX, batch.expiringKeyBytes() / Limits.EXPIRED_KEY_BYTES_PER_ENTRY);
    }

    int featureLevel(final DirectBuffer command, final int offset, final int length) {
        final boolean isBatch = readBatch(command, offset, length);
        if (isBatch && reader.batch().hasExpiryTimes()) {
            return 2;
        }
        if (length > shortKeyBytesMax && baseReader.read(command, offset, length, valueBytesMax) == ApplyStatus.KEY_TOO_LONG) {
            return 1;
        }
        return isBatch && (reader.batch().hasCountConditions() || !reader.batch().hasOnlyPutsAndDeletes()) ? 1 : 0;
    }

    /** @return false, without decoding it, for any other command. */
    private boolean readBatch(final DirectBuffer command, final int offset, final int length) {
        return command.getShort(offset + MessageHeaderDecoder.templateIdEncodingOffset(), LITTLE_ENDIAN) == BatchDecoder.TEMPLATE_ID &&
            reader.read(command, offset, length, valueBytesMax) >= 0;
    }

    private int batchPages(final BatchReader batch) {
        int pages = PAGES_BESIDE;
        boolean isFreeing = true;
        batch.firstOperation();
        for (int i = 0; i < batch.operations(); i++) {
            batch.nextOperation();
            final int keyBytes = batch.key().length();
            if (batch.kind() == BatchReader.DELETE_RANGE) {
                pages += PAGES_PER_RANGE;
            } else if (batch.kind() == BatchReader.DELETE) {
                pages += leafPages(keyBytes) + PAGES_PER_REMOVED_EXPIRY;
            } else {
                pages += keyPages(keyBytes) + valuePages(batch.value().length()) + PAGES_PER_REMOVED_EXPIRY;
                pages += isExpiringPut(batch) ? PAGES_PER_KEY + valuePages(keyBytes) : 0;
                isFreeing = false;
            }
        }
        return isFreeing ? -pages : pages;
    }

    private static boolean isExpiringPut(final BatchReader batch) {
        return batch.kind() == BatchReader.PUT && batch.number() > 0;
    }

    private static int firstLength(final DirectBuffer command, final int offset) {
        final int block = command.getShort(offset + MessageHeaderDecoder.blockLengthEncodingOffset(), LITTLE_ENDIAN) & 0xFFFF;
        return command.getInt(offset + MessageHeaderDecoder.ENCODED_LENGTH + block, LITTLE_ENDIAN);
    }

    /** A key that does not fit into a page has a chain, and so may the separator that its insertion makes. */
    private int keyPages(final int keyBytes) {
        return leafPages(keyBytes) + (keyBytes > shortKeyBytesMax ? 2 * valuePages(keyBytes) : 0);
    }

    private static int leafPages(final int keyBytes) {
        return keyBytes > LONG_KEY_BYTES ? PAGES_PER_LONG_KEY : PAGES_PER_KEY;
    }

    /** Overflow pages lose a header each; three quarters of a page is less than any of them holds. */
    private int valuePages(final int valueBytes) {
        return valueBytes < pageSize / 4 ? 0 : 1 + valueBytes / (pageSize * 3 / 4);
    }
}
