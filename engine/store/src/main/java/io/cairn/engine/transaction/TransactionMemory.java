package io.cairn.engine.transaction;

import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.WriteBatch;
import io.cairn.fsm.command.RowDigest;
import org.agrona.BitUtil;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.AtomicReferenceArray;

/**
 * The array in which an attempt keeps the rows that it reads and writes, and the batch in which it commits them. Later attempts use both again.
 * Owned by the attempt's thread.
 *
 * <ul>
 * <li>It is bounded. A row that does not fit gets an array of its own, and the pool keeps only one long batch.</li>
 * <li>Nothing outside the attempt refers to it. The application and other transactions get copies, and an attempt refuses all reads and writes
 * before its memory returns to the pool. An attempt that never ends leaves it to the garbage collector.</li>
 * <li>A batch is kept only once its answer has come, after which nothing sends it again.</li>
 * </ul>
 */
final class TransactionMemory {
    private static final int ROW_BYTES_MAX = 64 << 10;
    private static final int BATCH_BYTES_MAX = 128 << 10;
    private static final int LONG_BATCH_BYTES_MAX = 2 << 20;
    private static final byte[] EMPTY = new byte[0];

    final RowDigest digests = new RowDigest();

    private byte[] array = EMPTY;
    private int usedBytes;
    /** The length that the array would have needed for this attempt. */
    private long wantedBytes;
    /** These three are null until they are needed. */
    private WriteBatch batch;
    private UnsafeBuffer keyView;
    private UnsafeBuffer valueView;

    /** The memory of ended attempts. It belongs to no thread, so any number of virtual threads share it. Thread-safe. */
    static final class Pool {
        private static final int CAPACITY = 32;
        private static final int PROBES_MAX = 4;

        private final AtomicReferenceArray<TransactionMemory> free = new AtomicReferenceArray<>(CAPACITY);
        private final AtomicReference<WriteBatch> longBatch = new AtomicReference<>();

        TransactionMemory take() {
            final int start = System.identityHashCode(Thread.currentThread());
            for (int i = 0; i < PROBES_MAX; i++) {
                final int position = start + i & CAPACITY - 1;
                final TransactionMemory memory = free.get(position);
                if (memory != null && free.compareAndSet(position, memory, null)) {
                    return memory.reset();
                }
            }
            return new TransactionMemory();
        }

        /** It may replace memory that another thread has just returned, which is then garbage. */
        void add(final TransactionMemory memory) {
            final int start = System.identityHashCode(Thread.currentThread());
            for (int i = 0; i < PROBES_MAX; i++) {
                final int position = start + i & CAPACITY - 1;
                if (free.get(position) == null) {
                    free.setRelease(position, memory);
                    return;
                }
            }
        }
    }

    private TransactionMemory reset() {
        if (wantedBytes > array.length && array.length < ROW_BYTES_MAX) {
            array = new byte[BitUtil.findNextPositivePowerOfTwo((int)Math.min(wantedBytes, ROW_BYTES_MAX))];
        }
        usedBytes = 0;
        wantedBytes = 0;
        return this;
    }

    KeptRow keepValue(final byte[] value, final long expiryMs) {
        final KeptRow kept = reserve(0, value.length, expiryMs);
        System.arraycopy(value, 0, kept.array, kept.offset, value.length);
        return kept;
    }

    KeptRow keepValue(final DirectBuffer value, final int offset, final int length, final long expiryMs) {
        final KeptRow kept = reserve(0, length, expiryMs);
        value.getBytes(offset, kept.array, kept.offset, length);
        return kept;
    }

    KeptRow keepWithKey(final Row row) {
        final KeptRow kept = reserve(row.key().length, row.value().length, row.expiryMs());
        System.arraycopy(row.key(), 0, kept.array, kept.offset, kept.keyLength);
        System.arraycopy(row.value(), 0, kept.array, kept.valueOffset(), kept.valueLength);
        return kept;
    }

    private KeptRow reserve(final int keyLength, final int valueLength, final long expiryMs) {
        final int length = keyLength + valueLength;
        wantedBytes += length;
        if (length > array.length - usedBytes) {
            return new KeptRow(new byte[length], 0, keyLength, valueLength, expiryMs);
        }
        usedBytes += length;
        return new KeptRow(array, usedBytes - length, keyLength, valueLength, expiryMs);
    }

    /** Adds the put of a kept value to a batch, without copying it first. */
    void addPut(final WriteBatch to, final int tableId, final byte[] key, final KeptRow row, final long ttlMs) {
        if (keyView == null) {
            valueView = new UnsafeBuffer(EMPTY);
            keyView = new UnsafeBuffer(EMPTY);
        }
        keyView.wrap(key);
        valueView.wrap(row.array);
        to.put(tableId, keyView, 0, key.length, valueView, row.valueOffset(), row.valueLength, ttlMs);
    }

    /** Returns an empty batch. */
    WriteBatch takeBatch(final Pool pool) {
        final WriteBatch shared = wantedBytes > ROW_BYTES_MAX ? pool.longBatch.getAndSet(null) : null;
        if (shared != null) {
            return shared.clear();
        }
        final WriteBatch taken = batch;
        batch = null;
        return taken == null ? new WriteBatch() : taken.clear();
    }

    void onAnswered(final WriteBatch sent, final Pool pool) {
        if (sent.buffer().capacity() <= BATCH_BYTES_MAX) {
            batch = sent;
        } else if (sent.buffer().capacity() <= LONG_BATCH_BYTES_MAX) {
            pool.longBatch.set(sent);
        }
    }

    /** Lets go of the last long row. */
    void release(final Pool pool) {
        if (keyView != null) {
            keyView.wrap(EMPTY);
            valueView.wrap(EMPTY);
        }
        pool.add(this);
    }
}
