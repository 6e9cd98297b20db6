package io.cairn.fsm.command;

import io.cairn.fsm.Bytes;
import io.cairn.fsm.ChangeDetails;
import io.cairn.fsm.KeyValueBatch;
import io.cairn.fsm.KeyValueCommands;
import io.cairn.fsm.Limits;
import io.cairn.fsm.codec.BatchDecoder;
import io.cairn.fsm.codec.DeleteRangeDecoder;
import org.agrona.ExpandableArrayBuffer;

import static io.cairn.fsm.KeyValueCommands.NO_EXPIRY;

/**
 * Rewrites an applied key-value command into an equivalent one for change stream consumers. Each method re-wraps its {@code command} argument over
 * the result, which is valid until the next call. Not thread-safe.
 */
public final class CommandRewriter {
    private final CommandReader reader = new CommandReader(Limits.KEY_BYTES_MAX);
    private final KeyValueCommands commands = new KeyValueCommands();
    private final KeyValueBatch batches = new KeyValueBatch();
    private final ExpandableArrayBuffer buffer = new ExpandableArrayBuffer();

    /**
     * Replaces a range delete that has a key limit with a delete of exactly the range that it removed. Other commands are unchanged.
     *
     * @param details the encoded {@link ChangeDetails} of the command's log entry.
     */
    public void narrowRange(final Bytes command, final Bytes details) {
        final int item = ChangeDetails.find(details, details.offset(), ChangeDetails.RANGE_END);
        if (item >= 0 && read(command) == DeleteRangeDecoder.TEMPLATE_ID) {
            final Bytes from = reader.key();
            command.wrap(buffer, 0, commands.encodeDeleteRange(
                buffer, 0, reader.tableId(), from.buffer(), from.offset(), from.length(),
                details.buffer(), item + ChangeDetails.KEY_OFFSET, ChangeDetails.keyLength(details.buffer(), item), Integer.MAX_VALUE));
        }
    }

    /**
     * Converts the absolute expiry times in a batch to TTLs, which consumers can decode, and drops the conditions of such a
     * batch, or of one that requires a lease, a digest or the count of many keys. Other commands are unchanged.
     *
     * @param timestampMs the log time of the command's entry.
     */
    public void resolveExpiries(final Bytes command, final long timestampMs) {
        final BatchReader batch = reader.batch();
        final boolean isBatch = read(command) == BatchDecoder.TEMPLATE_ID;
        if (isBatch && (batch.hasExpiryTimes() || batch.hasLeaseConditions() || batch.hasDigests() || batch.countsManyKeys())) {
            batch.timestampMs(timestampMs);
            command.wrap(buffer, 0, copyOperations(batch));
        }
    }

    private int copyOperations(final BatchReader batch) {
        batches.begin(buffer, 0);
        batch.firstOperation();
        for (int i = 0; i < batch.operations(); i++) {
            batch.nextOperation();
            final Bytes key = batch.key();
            final Bytes value = batch.value();
            if (batch.kind() == BatchReader.PUT) {
                final long ttlMs = batch.number() == 0 ? NO_EXPIRY : batch.number();
                batches.put(batch.tableId(), key.buffer(), key.offset(), key.length(), value.buffer(), value.offset(), value.length(), ttlMs);
            } else if (batch.kind() == BatchReader.INCREMENT) {
                batches.increment(batch.tableId(), key.buffer(), key.offset(), key.length(), batch.number());
            } else if (batch.kind() == BatchReader.DELETE_RANGE) {
                batches.deleteRange(batch.tableId(), key.buffer(), key.offset(), key.length(), value.buffer(), value.offset(), value.length());
            } else {
                batches.delete(batch.tableId(), key.buffer(), key.offset(), key.length());
            }
        }
        return batches.length();
    }

    private int read(final Bytes command) {
        return reader.read(command.buffer(), command.offset(), command.length(), Limits.VALUE_BYTES_CAP);
    }
}
