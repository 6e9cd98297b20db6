package io.cairn.engine.embedded.call;

import io.cairn.engine.client.BatchResult;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.pipeline.link.ClientChannel;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.KeyValueReplies;
import io.cairn.fsm.Limits;
import org.agrona.DirectBuffer;

/** Sends a batch and decodes its reply. The caller may reuse the batch once it is sent, so its sizes are copied for the message of a refusal. */
public final class BatchCall implements Call.Command, Call.Decoder<BatchResult> {
    private final ClientChannel channel;
    private final DirectBuffer command;
    private final int length;
    private final int conditions;
    private final int operations;
    private final Runnable onQueued;

    public BatchCall(final WriteBatch batch, final ClientChannel channel, final Runnable onQueued) {
        this.onQueued = onQueued;
        this.channel = channel;
        length = batch.lengthBytes();
        command = batch.buffer();
        conditions = batch.conditions();
        operations = batch.operations();
    }

    @Override
    public void encode(final CommandEncoder to) {
        if (length > to.bytesMax()) {
            throw tooLong();
        }
        to.copy(command, length);
    }

    @Override
    public long send(final CallWindow to) {
        return to.requests().command(command, 0, length);
    }

    @Override
    public Runnable onQueued() {
        return onQueued;
    }

    @Override
    public boolean acceptsStatus(final int status) {
        return status >= 0 || status == ReplyStatus.TOO_LARGE || status == ApplyStatus.BATCH_TOO_LARGE;
    }

    @Override
    public BatchResult decode(final int status, final long index, final KeyValueReplies replies) {
        return switch (status) {
            case ReplyStatus.TOO_LARGE -> throw tooLong();
            case ApplyStatus.BATCH_TOO_LARGE -> throw new KeyValueException(status, ReplyStatus.explain(status) + describeSize());
            default -> result(status, index, replies);
        };
    }

    /** Decodes the reply to a batch, or to a query of its conditions. */
    public static BatchResult result(final int status, final long index, final KeyValueReplies answer) {
        return status == ApplyStatus.OK ? new BatchResult(true, index, -1) : new BatchResult(false, index, answer.failedCondition());
    }

    /** Programs split a transaction of this many rows when they get {@code BATCH_TOO_LARGE}, whichever limit it exceeds. */
    private KeyValueException tooLong() {
        final int status = Math.max(conditions, operations) > Limits.BATCH_OPERATIONS_MAX ? ApplyStatus.BATCH_TOO_LARGE : ReplyStatus.TOO_LARGE;
        final String setting = channel.recordBytesMax() == 0 ? "" : ", and wal.record.max is " + channel.recordBytesMax();
        return new KeyValueException(status, ReplyStatus.explain(ReplyStatus.TOO_LARGE) + describeSize() + setting);
    }

    private String describeSize() {
        return "; this commit has " + operations + " operations and " + conditions + " conditions in " + length + " bytes";
    }
}
