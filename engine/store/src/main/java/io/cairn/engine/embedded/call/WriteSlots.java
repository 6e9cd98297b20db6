package io.cairn.engine.embedded.call;

import io.cairn.engine.pipeline.local.LocalWrite;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReferenceArray;

/**
 * A pool of the objects that a local write needs, so that a warm write allocates nothing. A thread starts to look at a position given by its id, and
 * so usually finds the slot that it used last. Thread-local storage would grow with virtual threads, and keep Cairn's class loader alive.
 * Thread-safe.
 *
 * <p>With more threads than slots, most slots belong to threads that sleep. A thread that finds none free nearby puts a new one in its own position,
 * and so searches and allocates once for all the writes that it makes before it sleeps too. The displaced slot stays valid until it is closed.
 */
final class WriteSlots {
    private static final int CAPACITY = 256;
    private static final int PROBES_MAX = 32;

    private final AtomicReferenceArray<Slot> slots = new AtomicReferenceArray<>(CAPACITY);
    private final int commandBytesMax;

    /** Belongs to the thread that took it, until it is closed. */
    final class Slot implements AutoCloseable {
        final CommandEncoder encoder = new CommandEncoder(commandBytesMax);
        final LocalWrite write = new LocalWrite(encoder.buffer());
        private final AtomicBoolean isInUse = new AtomicBoolean(true);
        private final int position;

        private Slot(final int position) {
            this.position = position;
        }

        /** Returns the blocking write of the encoder's command. */
        LocalWrite prepare() {
            return write.prepare(encoder.length());
        }

        /** Frees the slot. If the engine still holds its write, because the caller stopped waiting, the slot leaves the pool instead. */
        @Override
        public void close() {
            if (!write.isAccepted() || write.isDone()) {
                encoder.release();
                isInUse.setRelease(false);
            } else {
                slots.compareAndSet(position, this, null);
            }
        }
    }

    WriteSlots(final int commandBytesMax) {
        this.commandBytesMax = commandBytesMax;
    }

    /** Empties the pool, and the shared arrays, so that the last store leaves none behind. Slots that are in use stay valid. */
    void clear() {
        CommandArrays.OF_PROCESS.clear();
        for (int i = 0; i < CAPACITY; i++) {
            slots.set(i, null);
        }
    }

    /** Takes a free slot, or creates one. */
    @SuppressWarnings("deprecation") // Thread.threadId() requires JDK 19.
    Slot take() {
        final int start = (int)Thread.currentThread().getId();
        for (int i = 0; i < PROBES_MAX; i++) {
            final int position = start + i & CAPACITY - 1;
            final Slot slot = slots.get(position);
            if (slot == null) {
                return create(position);
            }
            if (!slot.isInUse.get() && slot.isInUse.compareAndSet(false, true)) {
                return slot;
            }
        }
        return create(start & CAPACITY - 1);
    }

    private Slot create(final int position) {
        final Slot created = new Slot(position);
        slots.set(position, created);
        return created;
    }
}
