package io.cairn.engine.embedded.pinned;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.versions.Version;
import io.cairn.engine.versions.WaitLimit;
import org.agrona.CloseHelper;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * The versions that the open transactions of a remote client share, because a member pins only a few for each client. A transaction borrows one only
 * if it includes its read index, in the same history, so it reads nothing older than a version of its own could be. All that wait for room have their
 * read index already, so one new version serves them all. Thread-safe, as the queries of the versions must be.
 */
public final class VersionPool {
    public static final int VERSIONS_MAX = 8;

    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();
    /** Those that have borrowers. Guarded by the lock. */
    private final List<Slot> slots = new ArrayList<>();

    private static final class Slot {
        private final long historyId;
        /** Null while its first borrower pins it. Written under the lock, as is the count. */
        private Version version;
        private int borrowerCount = 1;
        /** True once a query has failed, so that a transaction that leaves a lost version does not get it again. */
        private volatile boolean hasFailed;

        Slot(final long historyId) {
            this.historyId = historyId;
        }
    }

    /** Returns a version that includes the index, which the caller must close, or null if there was no room for one within {@code waitNs}. */
    public Version borrow(final Version.Source source, final long historyId, final long leastIndex, final long waitNs) {
        final Slot slot = reserve(historyId, leastIndex, waitNs);
        if (slot == null) {
            WaitLimit.check();
            return null;
        }
        try {
            if (slot.version == null) {
                publish(slot, source.open(leastIndex));
            }
            return new Borrowed(slot);
        } finally {
            if (slot.version == null) {
                release(slot);
            }
        }
    }

    private Slot reserve(final long historyId, final long leastIndex, final long waitNs) {
        lock.lock();
        try {
            for (long leftNs = Math.min(waitNs, WaitLimit.check()); ; leftNs = changed.awaitNanos(leftNs)) {
                final Slot slot = tryReserve(historyId, leastIndex);
                if (slot != null || leftNs <= 0) {
                    return slot;
                }
            }
        } catch (final InterruptedException ex) {
            Thread.currentThread().interrupt();
            throw new EngineException("the thread was interrupted while it waited for a version");
        } finally {
            lock.unlock();
        }
    }

    private Slot tryReserve(final long historyId, final long leastIndex) {
        for (final Slot slot : slots) {
            if (slot.version != null && !slot.hasFailed && slot.historyId == historyId && slot.version.index() >= leastIndex) {
                slot.borrowerCount++;
                return slot;
            }
        }
        if (slots.size() == VERSIONS_MAX) {
            return null;
        }
        final Slot added = new Slot(historyId);
        slots.add(added);
        return added;
    }

    private void publish(final Slot slot, final Version version) {
        lock.lock();
        try {
            slot.version = version;
            changed.signalAll();
        } finally {
            lock.unlock();
        }
    }

    /** Closing a remote version does not wait. */
    private void release(final Slot slot) {
        lock.lock();
        try {
            if (--slot.borrowerCount == 0) {
                slots.remove(slot);
                changed.signalAll();
                CloseHelper.close(slot.version);
            }
        } finally {
            lock.unlock();
        }
    }

    private final class Borrowed implements Version {
        private final Slot slot;
        private boolean isClosed;

        Borrowed(final Slot slot) {
            this.slot = slot;
        }

        @Override
        public long index() {
            return slot.version.index();
        }

        @Override
        public Answer query(final byte[] query) {
            try {
                return slot.version.query(query);
            } catch (final KeyValueException ex) {
                slot.hasFailed = true;
                throw ex;
            }
        }

        @Override
        public void failFast() {
            slot.version.failFast();
        }

        @Override
        public void close() {
            if (!isClosed) {
                isClosed = true;
                release(slot);
            }
        }
    }
}
