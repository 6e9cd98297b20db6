package io.cairn.engine.node.backup;

import io.cairn.engine.cluster.membership.ConfigurationCodec;
import io.cairn.engine.pipeline.ring.EntryDescriptor;
import io.cairn.fsm.census.LongCommands;
import io.cairn.fsm.rules.FeatureLevel;
import io.cairn.wal.LogReader;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.layout.Crc32c;
import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * Iterates over batches of backup log entries, checking that each entry is intact and continues the previous one. An entry consists of the first 40
 * bytes of a log record ({@link RecordDescriptor}) with the chain checksum unmasked, followed by the payload without padding. Not thread-safe.
 */
public final class EntryCursor {
    private static final int HEADER_LENGTH = RecordDescriptor.CHAIN_OFFSET + Integer.BYTES;

    private final UnsafeBuffer batch = new UnsafeBuffer(0, 0);
    private final UnsafeBuffer payload = new UnsafeBuffer(0, 0);
    private int offset;
    private int end;
    private long index;
    private long term;
    private long timestampMs;
    private int chain;

    public EntryCursor(final LogPoint previous) {
        index = previous.index();
        term = previous.term();
        timestampMs = previous.timestampMs();
        chain = previous.chain();
    }

    /** Encodes the reader's current entry at offset {@code at}, and returns the offset after it. */
    public static int encode(final LogReader reader, final MutableDirectBuffer buffer, final int at) {
        final DirectBuffer payload = reader.payload();
        final int length = payload.capacity();
        buffer.putBytes(at + HEADER_LENGTH, payload, 0, length);
        buffer.putInt(at + RecordDescriptor.PAYLOAD_CRC_OFFSET, Crc32c.compute(buffer, at + HEADER_LENGTH, length));
        buffer.putInt(at + RecordDescriptor.LENGTH_OFFSET, RecordDescriptor.HEADER_LENGTH + length);
        buffer.putShort(at + RecordDescriptor.TYPE_OFFSET, (short)reader.type());
        buffer.putShort(at + RecordDescriptor.FLAGS_OFFSET, (short)reader.flags());
        buffer.putLong(at + RecordDescriptor.INDEX_OFFSET, reader.index());
        buffer.putLong(at + RecordDescriptor.TERM_OFFSET, reader.term());
        buffer.putLong(at + RecordDescriptor.TIMESTAMP_OFFSET, reader.timestampMs());
        buffer.putInt(at + RecordDescriptor.CHAIN_OFFSET, reader.chain());
        return at + HEADER_LENGTH + length;
    }

    /** Returns true if a batch has the entry with which {@code cluster recover} begins a new history. */
    public static boolean beginsHistory(final DirectBuffer entries) {
        for (int at = 0; at >= 0 && at + HEADER_LENGTH <= entries.capacity(); ) {
            if (entries.getShort(at + RecordDescriptor.TYPE_OFFSET) == RecordDescriptor.CONFIGURATION &&
                (entries.getShort(at + RecordDescriptor.FLAGS_OFFSET) & ConfigurationCodec.FLAG_NEW_HISTORY) != 0) {
                return true;
            }
            at += HEADER_LENGTH + Math.max(0, entries.getInt(at + RecordDescriptor.LENGTH_OFFSET) - RecordDescriptor.HEADER_LENGTH);
        }
        return false;
    }

    /** Returns the bytes that a batch's entries check by digests, if they are key-value commands. It verifies none of them. */
    public static long checkedBytes(final DirectBuffer entries) {
        long total = 0;
        for (int at = 0; at + HEADER_LENGTH <= entries.capacity(); ) {
            final int length = entries.getInt(at + RecordDescriptor.LENGTH_OFFSET) - RecordDescriptor.HEADER_LENGTH;
            if (length < 0 || length > entries.capacity() - at - HEADER_LENGTH) {
                break;
            }
            if (entries.getShort(at + RecordDescriptor.TYPE_OFFSET) == RecordDescriptor.COMMAND) {
                final int skipped = EntryDescriptor.commandOffset(entries.getShort(at + RecordDescriptor.FLAGS_OFFSET));
                total += LongCommands.checkedBytes(entries, at + HEADER_LENGTH + skipped, length - skipped);
            }
            at += HEADER_LENGTH + length;
        }
        return total;
    }

    /** Moves to the start of a new batch, which must continue the last entry read. */
    public EntryCursor wrap(final DirectBuffer buffer) {
        batch.wrap(buffer);
        end = 0;
        return this;
    }

    /** Advances to the next entry. Returns false at the end of the batch, or if that entry is damaged or does not continue the previous one. */
    public boolean next() {
        final int available = batch.capacity() - end - HEADER_LENGTH;
        if (available < 0) {
            return false;
        }
        final int length = batch.getInt(end + RecordDescriptor.LENGTH_OFFSET) - RecordDescriptor.HEADER_LENGTH;
        final int nextChain = Crc32c.update(chain, batch, end, RecordDescriptor.CHAINED_LENGTH);
        if (length < 0 || length > available || nextChain != batch.getInt(end + RecordDescriptor.CHAIN_OFFSET) ||
            batch.getLong(end + RecordDescriptor.INDEX_OFFSET) != index + 1 ||
            Crc32c.compute(batch, end + HEADER_LENGTH, length) != batch.getInt(end + RecordDescriptor.PAYLOAD_CRC_OFFSET)) {
            return false;
        }
        offset = end;
        end += HEADER_LENGTH + length;
        index++;
        chain = nextChain;
        term = batch.getLong(offset + RecordDescriptor.TERM_OFFSET);
        timestampMs = batch.getLong(offset + RecordDescriptor.TIMESTAMP_OFFSET);
        return true;
    }

    /** Advances past all valid entries of the batch, and returns their total length in bytes. */
    int skipValid() {
        while (next()) {
            // next() verifies each entry, so there is nothing else to do.
        }
        return end;
    }

    public long index() {
        return index;
    }

    public long timestampMs() {
        return timestampMs;
    }

    /** Returns the number of bytes from the start of the current entry to the end of its batch. */
    int remainingBytes() {
        return batch.capacity() - offset;
    }

    public int payloadLength() {
        return end - offset - HEADER_LENGTH;
    }

    public int type() {
        return batch.getShort(offset + RecordDescriptor.TYPE_OFFSET) & 0xFFFF;
    }

    public int flags() {
        return batch.getShort(offset + RecordDescriptor.FLAGS_OFFSET) & 0xFFFF;
    }

    /** Returns the current entry's payload, which is valid until the cursor moves. */
    public DirectBuffer payload() {
        payload.wrap(batch, offset + HEADER_LENGTH, payloadLength());
        return payload;
    }

    /** Returns the feature level to which the current entry raises its log, or the base level. */
    public int featureLevel() {
        return switch (type()) {
            case RecordDescriptor.CONFIGURATION -> ConfigurationCodec.decode(payload(), 0, payloadLength()).featureLevel();
            case RecordDescriptor.NO_OP, RecordDescriptor.TICK -> hasRules() ? EntryDescriptor.featureLevel(payload(), 0) : FeatureLevel.BASE;
            default -> FeatureLevel.BASE;
        };
    }

    private boolean hasRules() {
        return (flags() & EntryDescriptor.FLAG_RULES) != 0 && payloadLength() == EntryDescriptor.RULES_LENGTH;
    }

    /** Copies the current entry to offset {@code at}, and returns the offset after it. */
    int copyTo(final MutableDirectBuffer buffer, final int at) {
        buffer.putBytes(at, batch, offset, end - offset);
        return at + end - offset;
    }

    public LogPoint point() {
        return new LogPoint(index, term, timestampMs, chain);
    }

    /** Appends the current entry to a log, and returns the result of {@link WriteAheadLog#append}. */
    public long appendTo(final WriteAheadLog log) {
        return log.append(
            type(), flags(), index, term, timestampMs, batch.getInt(offset + RecordDescriptor.PAYLOAD_CRC_OFFSET), batch, offset + HEADER_LENGTH,
            payloadLength());
    }
}
