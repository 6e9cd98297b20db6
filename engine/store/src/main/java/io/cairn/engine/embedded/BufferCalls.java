package io.cairn.engine.embedded;

import io.cairn.engine.client.buffer.BufferParts;
import io.cairn.engine.embedded.call.KeyCall;
import io.cairn.engine.embedded.live.LiveReader;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.page.OptimisticTree;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;

import static io.cairn.fsm.KeyValueCommands.NO_EXPIRY;

/** Runs a table's blocking calls on parts of buffers, without allocating. */
final class BufferCalls {
    private BufferCalls() {
    }

    static long put(
        final EmbeddedTable table, final DirectBuffer key, final int keyOffset, final int keyLength, final DirectBuffer value, final int valueOffset,
        final int valueLength, final long ttlMs) {
        BufferParts.check("key", key, keyOffset, keyLength);
        BufferParts.check("value", value, valueOffset, valueLength);
        try (KeyCall call = table.calls.beginWrite()) {
            preload(table, call, key, keyOffset, keyLength, ttlMs == NO_EXPIRY ? valueLength : LiveReader.NO_PLAIN_PUT);
            return table.calls.writer.write(call.put(table.id(), key, keyOffset, keyLength, value, valueOffset, valueLength, ttlMs));
        }
    }

    static boolean delete(final EmbeddedTable table, final DirectBuffer key, final int keyOffset, final int keyLength) {
        BufferParts.check("key", key, keyOffset, keyLength);
        try (KeyCall call = table.calls.beginWrite()) {
            preload(table, call, key, keyOffset, keyLength, LiveReader.NO_PLAIN_PUT);
            table.calls.writer.write(call.delete(table.id(), key, keyOffset, keyLength));
            return call.status() == ApplyStatus.OK;
        }
    }

    private static void preload(
        final EmbeddedTable table, final KeyCall call, final DirectBuffer key, final int keyOffset, final int keyLength, final int plainLength) {
        if (LiveReader.isValid(keyLength)) {
            table.calls.preload(table.id(), call.copyKey(key, keyOffset, keyLength), keyLength, plainLength);
        }
    }

    static int get(
        final EmbeddedTable table, final DirectBuffer key, final int keyOffset, final int keyLength, final MutableDirectBuffer value,
        final int valueOffset, final int valueCapacity) {
        BufferParts.check("key", key, keyOffset, keyLength);
        BufferParts.check("value", value, valueOffset, valueCapacity);
        if (!LiveReader.isValid(keyLength)) {
            return BufferParts.fill(value, valueOffset, valueCapacity, table.get(BufferParts.copy("key", key, keyOffset, keyLength)));
        }
        try (KeyCall call = table.calls.takeKeyCall()) {
            // Only this copy is used from here on, because a read that conflicts may overwrite the key if both parts overlap.
            final byte[] copy = call.copyKey(key, keyOffset, keyLength);
            final boolean followsWrites = table.reads.isPending(copy, keyLength);
            final LiveReader reader = table.reads.blockingView.liveReader(followsWrites);
            final int length = reader == null ? OptimisticTree.CONFLICT : reader.copy(table.id(), copy, keyLength, value, valueOffset, valueCapacity);
            if (length != OptimisticTree.CONFLICT) {
                return length == OptimisticTree.ABSENT ? BufferParts.ABSENT : length;
            }
            table.calls.runGet(call.get(table.id(), copy, keyLength).into(value, valueOffset, valueCapacity), followsWrites);
            return call.status() == ApplyStatus.NOT_FOUND ? BufferParts.ABSENT : call.valueLength();
        }
    }
}
