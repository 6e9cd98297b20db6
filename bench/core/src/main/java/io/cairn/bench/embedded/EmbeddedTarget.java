package io.cairn.bench.embedded;

import io.cairn.bench.load.KeyBytes;
import io.cairn.bench.load.LoadOperation;
import io.cairn.bench.load.PhaseOutcome;
import io.cairn.bench.load.Target;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.ReplyHandler;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.fsm.KeyValueBatch;
import io.cairn.fsm.KeyValueCommands;
import io.cairn.fsm.KeyValueReplies;
import io.cairn.fsm.ScanRange;
import org.agrona.DirectBuffer;
import org.agrona.ExpandableDirectByteBuffer;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteOrder;
import java.util.Arrays;

import static io.cairn.fsm.KeyValueCommands.NO_EXPIRY;

/**
 * A load target that calls the key-value state machine through the allocation-free client and validates each reply. A get must return its key's value
 * with the right length, and a scan must return at least one row.
 *
 * <p>Replies are matched to slots through a table indexed by the low bits of the correlation id. A collision throws, so replies are never mismatched.
 * Owned by the generator thread.
 */
public final class EmbeddedTarget implements Target, ReplyHandler, AutoCloseable {
    private static final int ID_BITS = 20;
    private static final int ID_MASK = (1 << ID_BITS) - 1;
    private static final int SCAN_ROWS = 50;
    private static final long FREE = -1;

    private final AsyncKeyValue client;
    private final KeyBytes bytes;
    private final int keys;
    private final int batchSize;
    private final long[] idByLowBits = new long[1 << ID_BITS];
    private final int[] slotByLowBits = new int[1 << ID_BITS];
    private final byte[] operationBySlot;
    private final int[] keyBySlot;
    private final KeyValueReplies replies = new KeyValueReplies();
    private final KeyValueCommands commands = new KeyValueCommands();
    private final KeyValueBatch batch = new KeyValueBatch();
    private final ScanRange range = new ScanRange();
    private final UnsafeBuffer scanFrom;
    private final MutableDirectBuffer scratch = new ExpandableDirectByteBuffer(4096);

    private Completions completions;
    private long valueVersion;
    private int inserted;
    private int lastFailedStatus = ReplyStatus.OK;

    /**
     * Creates a target that takes exclusive ownership of the client.
     *
     * @param keys the number of loaded keys. Inserts use the key numbers that follow.
     * @param inFlightMax the exclusive upper bound of slot numbers.
     * @param batchSize the number of puts per command. Above 1, each put becomes an atomic batch.
     */
    public EmbeddedTarget(final AsyncKeyValue client, final KeyBytes bytes, final int keys, final int inFlightMax, final int batchSize) {
        this.client = client;
        this.bytes = bytes;
        this.keys = keys;
        this.batchSize = batchSize;
        operationBySlot = new byte[inFlightMax];
        keyBySlot = new int[inFlightMax];
        scanFrom = new UnsafeBuffer(new byte[bytes.keyBytes()]);
        Arrays.fill(idByLowBits, FREE);
    }

    @Override
    public int submit(final int operation, final int key, final int slot) {
        final long id = switch (operation) {
            case LoadOperation.PUT -> batchSize > 1 ? putBatch(key) : put(key);
            case LoadOperation.GET -> client.get(AsyncKeyValue.DEFAULT_TABLE, bytes.key(key), 0, bytes.keyBytes());
            case LoadOperation.INSERT -> put(keys + inserted);
            case LoadOperation.SCAN -> scan(key);
            default -> throw new IllegalArgumentException("unknown operation " + operation);
        };
        if (id < 0) {
            if (id == ReplyStatus.BACK_PRESSURED) {
                return BACK_PRESSURED;
            }
            throw new IllegalStateException("the engine refused: " + ReplyStatus.explain((int) id));
        }
        if (operation == LoadOperation.INSERT) {
            inserted++;
        }
        final int low = (int) id & ID_MASK;
        if (idByLowBits[low] != FREE) {
            throw new IllegalStateException(
                "correlation ids " + id + " and " + idByLowBits[low] + " are in flight together and share their low bits");
        }
        idByLowBits[low] = id;
        slotByLowBits[low] = slot;
        operationBySlot[slot] = (byte) operation;
        keyBySlot[slot] = key;
        return ACCEPTED;
    }

    private long put(final int key) {
        return client.put(
            AsyncKeyValue.DEFAULT_TABLE, bytes.key(key), 0, bytes.keyBytes(), bytes.value(key, ++valueVersion), 0, bytes.valueBytes());
    }

    private long putBatch(final int key) {
        batch.begin(scratch, 0);
        for (int i = 0; i < batchSize; i++) {
            final int member = (int) ((key + (long) i * 7_919) % keys);
            batch.put(
                AsyncKeyValue.DEFAULT_TABLE, bytes.key(member), 0, bytes.keyBytes(), bytes.value(member, ++valueVersion), 0, bytes.valueBytes(),
                    NO_EXPIRY);
        }
        return client.command(scratch, 0, batch.length());
    }

    private long scan(final int key) {
        scanFrom.putBytes(0, bytes.key(key), 0, bytes.keyBytes());
        range.clear().rowsMax(SCAN_ROWS).from().wrap(scanFrom, 0, scanFrom.capacity());
        return client.query(scratch, 0, commands.encodeScan(scratch, 0, AsyncKeyValue.DEFAULT_TABLE, range));
    }

    @Override
    public int poll(final Completions handler, final int limit) {
        completions = handler;
        return client.poll(this, limit, 0);
    }

    @Override
    public void onReply(
        final long correlationId, final int status, final long index, final DirectBuffer buffer, final int offset, final int length) {
        final int low = (int) correlationId & ID_MASK;
        if (idByLowBits[low] != correlationId) {
            throw new IllegalStateException("an answer to " + correlationId + ", which is not in flight");
        }
        idByLowBits[low] = FREE;
        final int slot = slotByLowBits[low];
        final boolean isRight = status == ReplyStatus.OK && isReplyValid(slot, buffer, offset, length);
        if (!isRight) {
            lastFailedStatus = status;
        }
        completions.onCompletion(slot, isRight ? OK : FAILED);
    }

    private boolean isReplyValid(final int slot, final DirectBuffer buffer, final int offset, final int length) {
        final int operation = operationBySlot[slot];
        if (operation == LoadOperation.GET) {
            replies.wrap(buffer, offset, length);
            return replies.valueLength() == bytes.valueBytes()
                && buffer.getLong(replies.valueOffset(), ByteOrder.LITTLE_ENDIAN) == keyBySlot[slot];
        }
        return operation != LoadOperation.SCAN || replies.wrap(buffer, offset, length).rows() > 0;
    }

    /** Returns the {@link ReplyStatus} of the last failed operation. It is {@code OK} if none failed, or if the reply had wrong content. */
    public int lastFailedStatus() {
        return lastFailedStatus;
    }

    /** Returns the outcome of a phase on this target if every operation succeeded, and otherwise throws with the last refusal. */
    public PhaseOutcome requireSuccess(final PhaseOutcome outcome, final String phase) {
        return outcome.requireSuccess(phase + (lastFailedStatus == ReplyStatus.OK ? "" : " (" + ReplyStatus.explain(lastFailedStatus) + ')'));
    }

    @Override
    public void close() {
        client.close();
    }
}
