package io.cairn.engine.embedded;

import io.cairn.fsm.KeyValueReplies;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReferenceArray;

/**
 * A pool of the calls of blocking puts that go through a connection, so that a warm put allocates nothing. It is searched like {@link WriteSlots}.
 * Thread-safe.
 *
 * <p>A call is reused only when nobody else can reach it. A reply has completed it, so it has left the window and its retry queues. It is in no
 * {@link CallQueue}. And the thread that completed it has released it, which may be after its caller has returned; until then the search passes it
 * over. A call that failed or was abandoned leaves the pool.
 */
final class PutCalls {
    private static final int CAPACITY = 256;
    private static final int NOT_POOLED = -1;

    private final AtomicReferenceArray<Put> puts = new AtomicReferenceArray<>(CAPACITY);

    /** Belongs to the thread that took it, until it is closed. Submitting and completing the call publish its fields. */
    final class Put implements Call.Command, Call.Decoder<Void>, AutoCloseable {
        final Call<Void> call = new Call<>(Call.Kind.COMMAND, this, this, null);
        private final AtomicBoolean isInUse = new AtomicBoolean(true);
        private final int position;
        private int tableId;
        private byte[] key;
        private byte[] value;
        private long ttlMs;
        private long index;

        private Put(final int position) {
            this.position = position;
        }

        @Override
        public void encode(final CommandEncoder to) {
            to.put(tableId, key, value, ttlMs);
        }

        @Override
        public Void decode(final int status, final long logIndex, final KeyValueReplies replies) {
            index = logIndex;
            return null;
        }

        long index() {
            return index;
        }

        private boolean tryReuse() {
            if (isInUse.get() || !isInUse.compareAndSet(false, true)) {
                return false;
            }
            if (!call.isReleased || call.isQueued) {
                isInUse.set(false);
                return false;
            }
            call.reset();
            return true;
        }

        @Override
        public void close() {
            key = null;
            value = null;
            final boolean wasAbandoned = call.request == null;
            if (call.hasSucceeded() && !wasAbandoned) {
                isInUse.set(false);
            } else if (position != NOT_POOLED) {
                puts.compareAndSet(position, this, null);
            }
        }
    }

    Put take(final int tableId, final byte[] key, final byte[] value, final long ttlMs) {
        final Put put = takeFree();
        put.tableId = tableId;
        put.key = key;
        put.value = value;
        put.ttlMs = ttlMs;
        return put;
    }

    @SuppressWarnings("deprecation") // Thread.threadId() requires JDK 19.
    private Put takeFree() {
        // Leave a second position for each thread, for when its last call is not released yet.
        final int start = 2 * (int)Thread.currentThread().getId();
        for (int i = 0; i < CAPACITY; i++) {
            final int position = start + i & CAPACITY - 1;
            final Put put = puts.get(position);
            if (put == null) {
                final Put created = new Put(position);
                puts.compareAndSet(position, null, created);
                return created;
            }
            if (put.tryReuse()) {
                return put;
            }
        }
        return new Put(NOT_POOLED);
    }
}
