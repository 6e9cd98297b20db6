package io.cairn.engine.lease.queue;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.MachineClient;
import io.cairn.engine.client.MachineClient.Answer;
import io.cairn.engine.client.WriteBatch;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.KeyValueCommands;
import io.cairn.fsm.KeyValueReplies;
import io.cairn.fsm.ScanRange;
import io.cairn.fsm.codec.MessageHeaderEncoder;
import io.cairn.fsm.codec.ScanKeysEncoder;
import org.agrona.ExpandableArrayBuffer;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.ToIntFunction;

import static java.nio.charset.StandardCharsets.UTF_8;

/** Encodes the requests of a lock's queue for a {@link MachineClient}, whose answers have the log index that a store's results lack. */
public final class QueueRequests {
    private QueueRequests() {
    }

    public static byte[] findTable(final String name) {
        final UnsafeBuffer bytes = new UnsafeBuffer(name.getBytes(UTF_8));
        return encode(to -> new KeyValueCommands().encodeTableByName(to, 0, bytes, 0, bytes.capacity()));
    }

    public static byte[] createTable(final String name) {
        final UnsafeBuffer bytes = new UnsafeBuffer(name.getBytes(UTF_8));
        return encode(to -> new KeyValueCommands().encodeCreateTable(to, 0, bytes, 0, bytes.capacity()));
    }

    public static byte[] write(final WriteBatch batch) {
        final byte[] command = new byte[batch.lengthBytes()];
        batch.buffer().getBytes(0, command);
        return command;
    }

    public static byte[] delete(final int tableId, final byte[] key) {
        return encode(to -> new KeyValueCommands().encodeDelete(to, 0, tableId, new UnsafeBuffer(key), 0, key.length));
    }

    /** Returns a query for the last two keys of a range, the last one first. It omits the values, so that both fit in one reply. */
    static byte[] lastTwoKeys(final int tableId, final byte[] from, final byte[] before) {
        final ScanRange range = new ScanRange().reverse(true).rowsMax(2);
        range.from().wrap(new UnsafeBuffer(from), 0, from.length);
        range.to().wrap(new UnsafeBuffer(before), 0, before.length);
        final byte[] query = encode(to -> new KeyValueCommands().encodeScan(to, 0, tableId, range));
        new MessageHeaderEncoder().wrap(new UnsafeBuffer(query), 0).templateId(ScanKeysEncoder.TEMPLATE_ID);
        return query;
    }

    /** Returns the keys in the answer to {@link #lastTwoKeys}. A reply that was cut short is an error, because it would hide a predecessor. */
    public static List<byte[]> keysOf(final Answer answer) {
        final List<byte[]> keys = new ArrayList<>(2);
        final KeyValueReplies reply = replyOf(answer);
        if (reply.rows() < 2 && reply.hasMore()) {
            throw new KeyValueException(ApplyStatus.REPLY_TOO_LONG);
        }
        while (reply.nextRow()) {
            keys.add(reply.rowKey(new Bytes()).toArray());
        }
        return keys;
    }

    public static KeyValueReplies replyOf(final Answer answer) {
        return new KeyValueReplies().wrap(new UnsafeBuffer(answer.body()), 0, answer.body().length);
    }

    private static byte[] encode(final ToIntFunction<MutableDirectBuffer> encoder) {
        final ExpandableArrayBuffer buffer = new ExpandableArrayBuffer();
        final int length = encoder.applyAsInt(buffer);
        return Arrays.copyOf(buffer.byteArray(), length);
    }
}
