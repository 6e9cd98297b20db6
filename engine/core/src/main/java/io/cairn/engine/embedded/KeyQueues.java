package io.cairn.engine.embedded;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.fsm.ApplyStatus;

import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Advisory locks that let the transactions of one engine or client use a contended key one after the other. They only save attempts: the conditions
 * of a commit make it serializable, with or without them. Any thread; a waiting virtual thread does not pin its carrier.
 * <p>
 * A transaction gets all its keys at once, when each is free and no older transaction waits for it. It holds none while it waits, so there is no
 * deadlock, and it keeps its age when it has to wait again, so it does not starve. A holder whose lease has run out loses its keys to the waiters.
 */
final class KeyQueues {
    private static final long LEASE_FIRST_NS = TimeUnit.SECONDS.toNanos(1);
    private static final int LEASE_DOUBLINGS_MAX = 4;
    private static final long WAIT_MAX_NS = TimeUnit.SECONDS.toNanos(60);

    private final ReentrantLock lock = new ReentrantLock();
    /** Only keys that have a holder or a waiter. */
    private final Map<Key, Queue> queues = new HashMap<>();
    private final long leaseFirstNs;
    private final long waitMaxNs;
    private long lastTicket;

    /** How a transaction uses a key. */
    enum Use {
        /** It conflicts if the key changes. */
        READ,
        /** It overwrites the key without reading it. Such writes do not conflict with each other, so they queue only while a reader does. */
        BLIND_WRITE
    }

    /**
     * A key, or a range that was scanned. A range is only a name, independent of the keys in it.
     *
     * @param end null for a single key.
     */
    record Key(int tableId, byte[] start, byte[] end) {
        @Override
        public boolean equals(final Object other) {
            return other instanceof Key key && tableId == key.tableId && Arrays.equals(start, key.start) && Arrays.equals(end, key.end);
        }

        @Override
        public int hashCode() {
            return 31 * (31 * tableId + Arrays.hashCode(start)) + Arrays.hashCode(end);
        }
    }

    private static final class Queue {
        private final NavigableSet<Turn> waiters = new TreeSet<>(Comparator.comparingLong(turn -> turn.ticket));
        private Turn holder;
        /** Among the holder and the waiters. */
        private int readers;
    }

    KeyQueues() {
        this(LEASE_FIRST_NS, WAIT_MAX_NS);
    }

    KeyQueues(final long leaseFirstNs, final long waitMaxNs) {
        this.leaseFirstNs = leaseFirstNs;
        this.waitMaxNs = waitMaxNs;
    }

    /** In invoker mode a holder is further up the waiter's own stack, and cannot finish meanwhile. So it is passed at once. */
    static KeyQueues forOneThread() {
        return new KeyQueues(0, WAIT_MAX_NS);
    }

    Turn newTurn() {
        return new Turn();
    }

    /** The place of one transaction in the queues, over all its attempts. Called by the transaction's thread; fields are guarded by the lock. */
    final class Turn implements AutoCloseable {
        private final Condition wakeup = lock.newCondition();
        /** The keys that it holds, or else waits for. */
        private final Map<Key, Use> joined = new HashMap<>();
        /** 0 until it first asks for keys. Written only by the transaction's thread. */
        private long ticket;
        private long leaseEndNs;
        private int leasesLost;
        private boolean hasLostLease;
        private long waitedNs;

        /** @return whether the attempt may commit: it holds the keys now, or was too slow to keep them and would be again. */
        boolean tryAcquire(final Map<Key, Use> keys) {
            lock.lock();
            try {
                return hasLostLease || acquireIfFree(needed(keys));
            } finally {
                lock.unlock();
            }
        }

        /** Waits until it holds the keys. */
        void acquire(final Map<Key, Use> keys) {
            lock.lock();
            try {
                hasLostLease = false;
                final Map<Key, Use> needed = needed(keys);
                if (!acquireIfFree(needed)) {
                    leave();
                    needed.forEach((key, use) -> join(key, use).waiters.add(this));
                    awaitTurn();
                }
            } finally {
                lock.unlock();
            }
        }

        private Map<Key, Use> needed(final Map<Key, Use> keys) {
            final Map<Key, Use> needed = new HashMap<>();
            keys.forEach((key, use) -> {
                if (use == Use.READ || queues.containsKey(key) && queues.get(key).readers > 0) {
                    needed.put(key, use);
                }
            });
            return needed;
        }

        private boolean acquireIfFree(final Map<Key, Use> keys) {
            if (ticket == 0) {
                ticket = ++lastTicket;
            }
            for (final Key key : keys.keySet()) {
                final Queue queue = queues.get(key);
                if (queue != null && queue.holder != this && (queue.holder != null || queue.waiters.first().ticket < ticket)) {
                    return false;
                }
            }
            if (joined.isEmpty()) {
                startLease();
            }
            keys.forEach((key, use) -> {
                if (!joined.containsKey(key)) {
                    join(key, use).holder = this;
                }
            });
            return true;
        }

        private Queue join(final Key key, final Use use) {
            final Queue queue = queues.computeIfAbsent(key, absent -> new Queue());
            joined.put(key, use);
            queue.readers += use == Use.READ ? 1 : 0;
            return queue;
        }

        private void awaitTurn() {
            final long startNs = System.nanoTime();
            while (!isNext()) {
                final long leftNs = waitMaxNs - waitedNs - (System.nanoTime() - startNs);
                if (leftNs <= 0) {
                    throw new KeyValueException(ApplyStatus.NOT_MATCHED, "the transaction waited " + TimeUnit.NANOSECONDS.toSeconds(waitMaxNs) +
                        " s for other transactions on its keys and changed nothing; run fewer at once, or try again");
                }
                try {
                    wakeup.awaitNanos(Math.min(leftNs, leaseFirstNs));
                } catch (final InterruptedException ex) {
                    Thread.currentThread().interrupt();
                    throw new KeyValueException(ReplyStatus.UNKNOWN, "the thread was interrupted while its transaction waited; it changed nothing");
                }
            }
            waitedNs += System.nanoTime() - startNs;
            startLease();
            for (final Key key : joined.keySet()) {
                final Queue queue = queues.get(key);
                queue.waiters.remove(this);
                queue.holder = this;
            }
        }

        /** Also ends the leases that have run out. */
        private boolean isNext() {
            boolean isNext = true;
            for (final Key key : joined.keySet()) {
                final Queue queue = queues.get(key);
                final Turn holder = queue.holder;
                if (holder != null && System.nanoTime() - holder.leaseEndNs >= 0) {
                    holder.hasLostLease = true;
                    holder.leasesLost++;
                    holder.leave();
                }
                isNext &= queue.holder == null && queue.waiters.first() == this;
            }
            return isNext;
        }

        /** A slow body gets a longer lease each time, until it can finish. */
        private void startLease() {
            leaseEndNs = System.nanoTime() + (leaseFirstNs << Math.min(leasesLost, LEASE_DOUBLINGS_MAX));
        }

        private void leave() {
            joined.forEach((key, use) -> {
                final Queue queue = queues.get(key);
                queue.readers -= use == Use.READ ? 1 : 0;
                queue.waiters.remove(this);
                if (queue.holder == this) {
                    queue.holder = null;
                }
                if (queue.holder == null && queue.waiters.isEmpty()) {
                    queues.remove(key);
                } else if (queue.holder == null) {
                    queue.waiters.first().wakeup.signal();
                }
            });
            joined.clear();
        }

        /** Releases the keys, or the place in their queues after a wait that failed. */
        @Override
        public void close() {
            if (ticket != 0) {
                lock.lock();
                try {
                    leave();
                } finally {
                    lock.unlock();
                }
            }
        }
    }
}
