package io.cairn.engine.sim;

import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.WriteBatch;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.KeyValueCommands;
import io.cairn.fsm.KeyValueReplies;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.time.Duration;
import java.util.SplittableRandom;

import static io.cairn.fsm.KeyValueCommands.NO_EXPIRY;

/**
 * Adds two kinds of command to another workload: puts of unique keys for {@link AcknowledgedWrites}, and state-dependent commands whose effects a
 * {@link Mirror} must reproduce. Their keys are disjoint from those of the base workload. Single-threaded.
 */
final class MixedWorkload implements Workload {
    private static final int KEYS = 8;
    private static final int TTL_MAX_MS = 400;

    private final int id;
    private final Workload base;
    private final SplittableRandom random;
    private final AcknowledgedWrites acknowledged;
    private final Coverage coverage;
    private final KeyValueCommands commands = new KeyValueCommands();
    private Kind kind = Kind.BASE;
    private int uniqueCount;
    private int sideTableId;

    private enum Kind { BASE, UNIQUE_PUT, PUT_IF_ABSENT, INCREMENT, DELETE_RANGE, BATCH, EXPIRING_BATCH, CREATE_TABLE, DROP_TABLE }

    MixedWorkload(final int id, final Workload base, final SplittableRandom random, final AcknowledgedWrites acknowledged, final Coverage coverage) {
        this.id = id;
        this.base = base;
        this.random = random;
        this.acknowledged = acknowledged;
        this.coverage = coverage;
    }

    @Override
    public void next(final int life) {
        kind = switch (random.nextInt(20)) {
            case 0, 1, 2 -> Kind.UNIQUE_PUT;
            case 3 -> Kind.PUT_IF_ABSENT;
            case 4 -> Kind.INCREMENT;
            case 5 -> Kind.DELETE_RANGE;
            case 6, 7, 8 -> random.nextInt(30) == 0 ? Kind.EXPIRING_BATCH : Kind.BATCH;
            case 9 -> random.nextInt(5) == 0 ? Kind.DROP_TABLE : Kind.CREATE_TABLE;
            default -> Kind.BASE;
        };
        if (kind == Kind.BASE) {
            base.next(life);
        } else if (kind == Kind.UNIQUE_PUT) {
            uniqueCount++;
        }
    }

    @Override
    public boolean isQuery() {
        return kind == Kind.BASE && base.isQuery();
    }

    @Override
    public int encode(final MutableDirectBuffer buffer) {
        final UnsafeBuffer key = new UnsafeBuffer(switch (kind) {
            case UNIQUE_PUT -> Rows.bytes(uniqueKey());
            case CREATE_TABLE, DROP_TABLE -> Rows.bytes(Rows.TABLE_NAME);
            default -> key();
        });
        final UnsafeBuffer value = new UnsafeBuffer(kind == Kind.DELETE_RANGE ? endKey() : value());
        final int length = key.capacity();
        return switch (kind) {
            case BASE -> base.encode(buffer);
            case UNIQUE_PUT -> commands.encodePut(buffer, 0, 0, key, 0, length, value, 0, value.capacity(), NO_EXPIRY);
            case PUT_IF_ABSENT -> commands.encodePutIfAbsent(buffer, 0, table(), key, 0, length, value, 0, value.capacity(), ttlMs());
            case INCREMENT -> commands.encodeIncrement(buffer, 0, table(), key, 0, length, 1);
            case DELETE_RANGE -> commands.encodeDeleteRange(buffer, 0, table(), key, 0, length, value, 0, value.capacity(), keysMax());
            case BATCH -> Payloads.copy(batch(), buffer);
            case EXPIRING_BATCH -> Payloads.copy(ExpiryChecker.batch("m" + random.nextInt(KEYS), 1 + random.nextInt(TTL_MAX_MS)), buffer);
            case CREATE_TABLE -> commands.encodeCreateTable(buffer, 0, key, 0, length);
            case DROP_TABLE -> commands.encodeDropTable(buffer, 0, key, 0, length);
        };
    }

    private WriteBatch batch() {
        final WriteBatch batch = new WriteBatch();
        final int table = table();
        switch (random.nextInt(6)) {
            case 0 -> batch.ifAbsent(table, key());
            case 1 -> batch.ifEqual(table, key(), value());
            case 2 -> batch.ifCount(table, key(), endKey(), random.nextInt(3));
            default -> {
                // The batch has no condition.
            }
        }
        for (int left = 1 + random.nextInt(4); left > 0; left--) {
            switch (random.nextInt(8)) {
                case 0 -> batch.delete(table, key());
                case 1 -> batch.increment(table, key(), 1);
                case 2 -> batch.deleteRange(table, key(), endKey());
                default -> batch.put(table, key(), value(), Duration.ofMillis(ttlMs()));
            }
        }
        return batch;
    }

    private String uniqueKey() {
        return "a" + id + "." + uniqueCount;
    }

    private int table() {
        return random.nextInt(4) == 0 ? sideTableId : 0;
    }

    private byte[] key() {
        return Rows.bytes("m" + random.nextInt(KEYS));
    }

    private int keysMax() {
        final int keys = random.nextInt(3);
        return keys == 0 ? Integer.MAX_VALUE : keys;
    }

    /** Returns a random end key for a range. It sometimes precedes the start key, which tests empty ranges. */
    private byte[] endKey() {
        return Rows.bytes("m" + (KEYS - random.nextInt(KEYS / 2)));
    }

    private byte[] value() {
        return Rows.bytes(random.nextInt(8) == 0 ? "text" : Integer.toString(random.nextInt(4)));
    }

    private long ttlMs() {
        return random.nextBoolean() ? NO_EXPIRY : 1 + random.nextInt(TTL_MAX_MS);
    }

    @Override
    public void onAnswer(final long index, final int status, final DirectBuffer buffer, final int offset, final int length) {
        if (!isQuery()) {
            acknowledged.onCommand(index);
        }
        final boolean isUnexpectedError = status < 0 && status != ApplyStatus.UNKNOWN_TABLE && status != ApplyStatus.NOT_A_NUMBER;
        if (kind == Kind.BASE) {
            base.onAnswer(index, status, buffer, offset, length);
        } else if (kind == Kind.UNIQUE_PUT && status == ApplyStatus.OK) {
            acknowledged.onWrite(uniqueKey(), index);
        } else if (kind == Kind.UNIQUE_PUT || isUnexpectedError) {
            throw new AssertionError("client " + id + " was refused " + kind + ": " + ReplyStatus.name(status));
        } else if (kind == Kind.CREATE_TABLE) {
            sideTableId = new KeyValueReplies().wrap(buffer, offset, length).tableId();
        } else if (kind == Kind.BATCH && status >= 0) {
            coverage.add(status == ApplyStatus.OK ? Coverage.Event.BATCH_APPLIED : Coverage.Event.CONDITION_FAILED);
        }
    }

    @Override
    public int encodeReadBack(final MutableDirectBuffer buffer) {
        return kind == Kind.BASE ? base.encodeReadBack(buffer) : 0;
    }

    @Override
    public void onReadBack(final int status, final DirectBuffer buffer, final int offset, final int length) {
        base.onReadBack(status, buffer, offset, length);
    }

    @Override
    public void onUnknown() {
        if (kind == Kind.BASE) {
            base.onUnknown();
        }
    }

    @Override
    public void onRestored() {
        base.onRestored();
    }

    @Override
    public String toString() {
        return kind == Kind.BASE ? base.toString() : kind.name();
    }
}
