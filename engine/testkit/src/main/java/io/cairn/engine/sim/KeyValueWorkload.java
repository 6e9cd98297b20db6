package io.cairn.engine.sim;

import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.history.Operation;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.KeyValueCommands;
import io.cairn.fsm.KeyValueReplies;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.LongSupplier;

import static io.cairn.fsm.KeyValueCommands.NO_EXPIRY;

/**
 * A workload of puts, gets, compare-and-sets, deletes and increments on a few keys, recorded for the linearizability check. It also exercises a key
 * with a time to live. Single-threaded.
 */
final class KeyValueWorkload implements Workload {
    private static final int PLAIN_KEYS = 2;
    private static final int NUMBER_KEYS = 1;
    private static final int PADDING_MAX = 600;

    private final int id;
    private final SplittableRandom random;
    private final LongSupplier clock;
    private final List<Operation> history;
    private final int readPercent;
    /** Lengthens values so that segments fill quickly and logs are compacted sooner. */
    private final String padding;
    /**
     * Whether this client pipelines a read after some writes. At most one client does, because on a member that cannot commit, such a read blocks all
     * later reads.
     */
    private final boolean isReadingBack;
    private final boolean isPermanentKeys;
    private final ExpiringKey expiringKey;
    private final KeyValueCommands commands = new KeyValueCommands();
    private final KeyValueReplies replies = new KeyValueReplies();
    private final UnsafeBuffer key = new UnsafeBuffer(new byte[16]);

    private boolean isOnExpiringKey;
    private Operation.Kind kind;
    private String keyText;
    private String expected;
    private String value;
    private long startNs;
    private String lastSeen;
    private int valueCount;
    private String readBackExpected;
    private String readBackResult;
    private boolean isReadBack;
    private boolean isWritten;

    KeyValueWorkload(
        final int id,
        final SplittableRandom random,
        final LongSupplier clock,
        final Coverage coverage,
        final List<Operation> history,
        final boolean isPermanentKeys) {
        this.isPermanentKeys = isPermanentKeys;
        this.id = id;
        this.random = random;
        this.clock = clock;
        this.history = history;
        readPercent = random.nextInt(100);
        isReadingBack = id == 0 && random.nextInt(4) == 0;
        expiringKey = new ExpiringKey(id, random.split(), clock, coverage);
        padding = ".".repeat(random.nextInt(3) == 0 ? PADDING_MAX / 4 + random.nextInt(PADDING_MAX) : 0);
    }

    @Override
    public void next(final int life) {
        isOnExpiringKey = random.nextInt(6) == 0 && !isPermanentKeys;
        if (isOnExpiringKey) {
            kind = expiringKey.next() ? Operation.Kind.PUT : Operation.Kind.GET;
            keyText = expiringKey.name();
            value = "alive";
            return;
        }
        final boolean isNumber = random.nextInt(3) == 0;
        keyText = isNumber ? "n" + random.nextInt(NUMBER_KEYS) : "k" + random.nextInt(PLAIN_KEYS);
        value = null;
        expected = null;
        final int choice = random.nextInt(10);
        if (random.nextInt(100) < readPercent) {
            kind = Operation.Kind.GET;
        } else if (isReadingBack && choice > 7) {
            // Use a key that only this client writes, so the read-back has a known result.
            kind = Operation.Kind.PUT;
            keyText = "o" + id + "." + life;
            value = "v" + ++valueCount;
        } else if (isNumber) {
            kind = Operation.Kind.INCR;
        } else if (choice < 6 || lastSeen == null && choice < 9) {
            kind = Operation.Kind.PUT;
            value = "v" + id + "." + life + "." + ++valueCount + padding;
        } else if (choice < 9) {
            kind = Operation.Kind.CAS;
            expected = lastSeen;
            value = "c" + id + "." + life + "." + ++valueCount + padding;
        } else {
            kind = Operation.Kind.DELETE;
        }
        startNs = clock.getAsLong();
    }

    @Override
    public boolean isQuery() {
        return kind == Operation.Kind.GET;
    }

    @Override
    public int encode(final MutableDirectBuffer command) {
        final int keyLength = key.putStringWithoutLengthAscii(0, keyText);
        return switch (kind) {
            case PUT ->
                commands.encodePut(command, 0, 0, key, 0, keyLength, bytes(value), 0, value.length(),
                    isOnExpiringKey ? expiringKey.ttlMs() : NO_EXPIRY);
            case CAS -> commands.encodeCompareAndSet(command, 0, 0, new Bytes().wrap(key, 0, keyLength),
                new Bytes().wrap(bytes(expected), 0, expected.length()), new Bytes().wrap(bytes(value), 0, value.length()), NO_EXPIRY);
            case DELETE -> commands.encodeDelete(command, 0, 0, key, 0, keyLength);
            case INCR -> commands.encodeIncrement(command, 0, 0, key, 0, keyLength, 1);
            default -> commands.encodeGet(command, 0, 0, key, 0, keyLength);
        };
    }

    private static UnsafeBuffer bytes(final String text) {
        return new UnsafeBuffer(text.getBytes(StandardCharsets.US_ASCII));
    }

    @Override
    public void onAnswer(final long index, final int status, final DirectBuffer buffer, final int offset, final int length) {
        if (status < 0) {
            throw new AssertionError("client " + id + " was refused " + kind + " " + keyText + ": " + ReplyStatus.name(status));
        }
        if (isOnExpiringKey) {
            if (kind == Operation.Kind.PUT) {
                expiringKey.onPut();
            } else {
                expiringKey.onRead(status == ApplyStatus.OK);
            }
            return;
        }
        String result = null;
        Boolean success = null;
        switch (kind) {
            case GET -> {
                result = status == ApplyStatus.OK ? text(buffer, offset, length) : null;
                lastSeen = keyText.startsWith("k") && result != null ? result : lastSeen;
            }
            case INCR -> result = Long.toString(replies.wrap(buffer, offset, length).number());
            case CAS, DELETE -> success = status == ApplyStatus.OK;
            default -> {
                lastSeen = keyText.startsWith("k") ? value : lastSeen;
                isWritten = keyText.startsWith("o");
                checkReadBack();
            }
        }
        history.add(new Operation(
            id, kind, keyText, expected, value, 1, startNs, clock.getAsLong(), Operation.Outcome.OK, result, success));
    }

    private String text(final DirectBuffer buffer, final int offset, final int length) {
        replies.wrap(buffer, offset, length);
        return buffer.getStringWithoutLengthAscii(replies.valueOffset(), replies.valueLength());
    }

    @Override
    public int encodeReadBack(final MutableDirectBuffer buffer) {
        if (kind != Operation.Kind.PUT || !keyText.startsWith("o")) {
            return 0;
        }
        readBackExpected = value;
        isReadBack = false;
        isWritten = false;
        return commands.encodeGet(buffer, 0, 0, key, 0, keyText.length());
    }

    @Override
    public void onReadBack(final int status, final DirectBuffer buffer, final int offset, final int length) {
        isReadBack = status >= 0;
        readBackResult = status == ApplyStatus.OK ? text(buffer, offset, length) : null;
        checkReadBack();
    }

    private void checkReadBack() {
        if (isReadBack && isWritten && !readBackExpected.equals(readBackResult)) {
            throw new AssertionError(
                "client " + id + " wrote " + readBackExpected + " and reads " + readBackResult + " right behind it, on the same connection");
        }
    }

    @Override
    public void onUnknown() {
        if (!isOnExpiringKey) {
            history.add(new Operation(id, kind, keyText, expected, value, 1, startNs, startNs, Operation.Outcome.UNKNOWN, null, null));
        }
    }

    @Override
    public void onRestored() {
        expiringKey.reset();
    }

    @Override
    public String toString() {
        return kind + " " + keyText;
    }
}
