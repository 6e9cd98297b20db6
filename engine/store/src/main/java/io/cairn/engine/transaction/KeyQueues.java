package io.cairn.engine.transaction;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.TransactionConflictException;
import io.cairn.engine.transaction.port.Scheduler;

import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/**
 * Advisory locks that queue the transactions of one engine or client on contended keys. They only reduce retries: the conditions of a commit make it
 * serializable with or without them. Thread-safe; a waiting virtual thread does not pin its carrier.
 *
 * <p>A transaction acquires all its keys at once, when each is free and no older transaction is waiting for it. It holds no key while it waits, which
 * prevents deadlock. It keeps its age across attempts, which prevents starvation. A holder whose turn expires loses its keys to the waiters.
 * A waiter can be {@linkplain Locker#allowOvertaking overtaken} a bounded number of times.
 *
 * <p>While commits are chained, an embedded transaction yields up to {@link #YIELDS_MAX} times before it queues, because a turn is then shorter than
 * a wake-up. A remote one gains nothing by that.
 */
final class KeyQueues {
    private static final long TURN_FIRST_NS = TimeUnit.SECONDS.toNanos(1);
    private static final int TURN_DOUBLINGS_MAX = 4;
    private static final int OVERTAKES_MAX = 64;
    private static final int YIELDS_MAX = 32;
    /** On a busy machine, each yield can take a time slice. */
    private static final long YIELDING_MAX_NS = TimeUnit.MILLISECONDS.toNanos(10);
    private static final long OUTAGE_CHECK_NS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long WAIT_MAX_NS = TimeUnit.SECONDS.toNanos(60);

    private final ReentrantLock lock = new ReentrantLock();
    /** Has an entry only for keys with a holder or a waiter. */
    private final Map<Key, Queue> queues = new HashMap<>();
    private final Scheduler scheduler;
    private final long turnFirstNs;
    private final long waitMaxNs;
    private long lastTicket;
    /** A holder that has met no other transaction, and what names its keys. They enter the queues only if one comes. Both are null if none. */
    private Locker soleHolder;
    private Supplier<Map<Key, Access>> keysOfSoleHolder;

    /** How a transaction uses a key. */
    enum Access {
        /** The transaction read the key, and conflicts if the key changes. */
        READ,
        /**
         * The transaction overwrites the key without reading it. Blind writes do not conflict with each other, so they queue only if a reader is
         * queued.
         */
        BLIND_WRITE
    }

    /**
     * The name of a lock: a key or a scanned range. A range's lock is independent of the locks of the keys inside it.
     *
     * @param end the end of the range; null for a single key.
     */
    record Key(int tableId, byte[] start, byte[] end, int hash) {
        Key(final int tableId, final byte[] start, final byte[] end) {
            this(tableId, start, end, 31 * (31 * tableId + Arrays.hashCode(start)) + Arrays.hashCode(end));
        }

        @Override
        public boolean equals(final Object other) {
            return other instanceof Key key && tableId == key.tableId && Arrays.equals(start, key.start) && Arrays.equals(end, key.end);
        }

        @Override
        public int hashCode() {
            return hash;
        }
    }

    private static final class Queue {
        private final NavigableSet<Locker> waiters = new TreeSet<>(Comparator.comparingLong(turn -> turn.ticket));
        private Locker holder;
        /** The number of readers among the holder and the waiters. */
        private int readers;
    }

    KeyQueues(final Scheduler scheduler) {
        this(scheduler, TURN_FIRST_NS, WAIT_MAX_NS);
    }

    KeyQueues(final Scheduler scheduler, final long turnFirstNs, final long waitMaxNs) {
        this.scheduler = scheduler;
        this.turnFirstNs = turnFirstNs;
        this.waitMaxNs = waitMaxNs;
    }

    /** Returns queues with zero-length turns, for invoker mode. A holder is then further up the waiter's own stack, so waiting would deadlock. */
    static KeyQueues forInvokerMode(final Scheduler scheduler) {
        return new KeyQueues(scheduler, 0, WAIT_MAX_NS);
    }

    private void enterSoleHolder() {
        if (soleHolder != null) {
            final Map<Key, Access> keys = keysOfSoleHolder.get();
            final Locker holder = soleHolder;
            soleHolder = null;
            keysOfSoleHolder = null;
            keys.forEach((key, use) -> {
                if (use == Access.READ) {
                    holder.joinQueue(key, use).holder = holder;
                }
            });
        }
    }

    Locker newLocker() {
        return new Locker();
    }

    /** One transaction's place in the queues, across all its attempts. Used by the transaction's thread; the fields are guarded by the lock. */
    final class Locker implements AutoCloseable {
        private final Condition wakeup = lock.newCondition();
        /** The keys that the transaction holds or is waiting for. */
        private final Map<Key, Access> requestedKeys = new HashMap<>();
        /** The transaction's age, where lower is older; 0 until it first requests keys. Written only by the transaction's thread. */
        private long ticket;
        private long turnEndNs;
        private int turnsLost;
        private boolean hasLostTurn;
        private long waitedNs;
        private int timesOvertaken;
        /** Only the transaction's thread uses these three. */
        private boolean mayOvertake;
        private boolean mayYield;
        private LongConsumer outageCheck;

        /** @param check gets the length of a wait, and ends it by throwing; null for none. In an outage, each waiter would use up a whole turn. */
        void endWaitsWith(final LongConsumer check) {
            outageCheck = check;
        }

        /**
         * Lets this transaction take a free key whose next waiter has not woken up yet. If turns are shorter than a wake-up, a queue would otherwise
         * never empty, and every turn would cost one.
         */
        void allowOvertaking() {
            mayOvertake = true;
        }

        /** Lets this transaction yield a few times before it queues. That pays only where a commit costs no round trip. */
        void allowYielding() {
            mayYield = true;
        }

        /**
         * Takes the keys without naming them, if no transaction holds or awaits any.
         *
         * @param keys may run on the thread of any transaction, until this one's next call here.
         */
        boolean tryAcquireAlone(final Supplier<Map<Key, Access>> keys) {
            lock.lock();
            try {
                if (ticket != 0 || soleHolder != null || !queues.isEmpty()) {
                    return false;
                }
                ticket = ++lastTicket;
                soleHolder = this;
                keysOfSoleHolder = keys;
                startTurn();
                return true;
            } finally {
                lock.unlock();
            }
        }

        /** Returns true if the attempt may commit: either it now holds the keys, or it lost its turn and would probably lose it again on a retry. */
        boolean tryAcquire(final Map<Key, Access> keys) {
            lock.lock();
            try {
                return hasLostTurn || acquireIfFree(keysToLock(keys));
            } finally {
                lock.unlock();
            }
        }

        /** Blocks until the transaction holds the keys. */
        void acquire(final Map<Key, Access> keys) {
            if (mayYield && acquireByYielding(keys)) {
                return;
            }
            lock.lock();
            try {
                hasLostTurn = false;
                final Map<Key, Access> needed = keysToLock(keys);
                if (!acquireIfFree(needed)) {
                    releaseAll();
                    needed.forEach((key, use) -> joinQueue(key, use).waiters.add(this));
                    awaitLocks();
                }
            } finally {
                lock.unlock();
            }
        }

        /** Waits for a short turn to end without joining the queue, in which each turn costs a wake-up. */
        private boolean acquireByYielding(final Map<Key, Access> keys) {
            final long startNs = scheduler.nanoTime();
            for (int yields = 0; yields < YIELDS_MAX && scheduler.nanoTime() - startNs < YIELDING_MAX_NS; yields++) {
                lock.lock();
                try {
                    hasLostTurn = false;
                    if (acquireIfFree(keysToLock(keys))) {
                        return true;
                    }
                    releaseAll();
                } finally {
                    lock.unlock();
                }
                scheduler.yieldThread();
            }
            return false;
        }

        private Map<Key, Access> keysToLock(final Map<Key, Access> keys) {
            enterSoleHolder();
            if (!keys.containsValue(Access.BLIND_WRITE)) {
                return keys;
            }
            final Map<Key, Access> needed = new HashMap<>();
            keys.forEach((key, use) -> {
                if (use == Access.READ || queues.containsKey(key) && queues.get(key).readers > 0) {
                    needed.put(key, use);
                }
            });
            return needed;
        }

        private boolean acquireIfFree(final Map<Key, Access> keys) {
            if (ticket == 0) {
                ticket = ++lastTicket;
            }
            for (final Key key : keys.keySet()) {
                final Queue queue = queues.get(key);
                if (queue == null || queue.holder == this) {
                    continue;
                }
                if (queue.holder != null || !mayPrecede(queue.waiters.first())) {
                    return false;
                }
            }
            if (requestedKeys.isEmpty()) {
                startTurn();
            }
            keys.forEach((key, use) -> {
                if (!requestedKeys.containsKey(key)) {
                    joinQueue(key, use).holder = this;
                }
            });
            return true;
        }

        private boolean mayPrecede(final Locker waiter) {
            return ticket < waiter.ticket || mayOvertake && waiter.timesOvertaken++ < OVERTAKES_MAX;
        }

        private Queue joinQueue(final Key key, final Access use) {
            final Queue queue = queues.computeIfAbsent(key, absent -> new Queue());
            requestedKeys.put(key, use);
            queue.readers += use == Access.READ ? 1 : 0;
            return queue;
        }

        private void awaitLocks() {
            final long startNs = scheduler.nanoTime();
            while (!isNext()) {
                final long leftNs = waitMaxNs - waitedNs - (scheduler.nanoTime() - startNs);
                if (leftNs <= 0) {
                    throw new TransactionConflictException("the transaction waited " + TimeUnit.NANOSECONDS.toSeconds(waitMaxNs) +
                        " s for other transactions on its keys and changed nothing; run fewer at once, or try again");
                }
                try {
                    scheduler.await(lock, wakeup, Math.min(leftNs, outageCheck == null ? turnFirstNs : Math.min(turnFirstNs, OUTAGE_CHECK_NS)));
                    if (outageCheck != null) {
                        outageCheck.accept(scheduler.nanoTime() - startNs);
                    }
                } catch (final InterruptedException ex) {
                    Thread.currentThread().interrupt();
                    throw new KeyValueException(ReplyStatus.UNKNOWN, "the thread was interrupted while its transaction waited; it changed nothing");
                }
            }
            waitedNs += scheduler.nanoTime() - startNs;
            startTurn();
            for (final Key key : requestedKeys.keySet()) {
                final Queue queue = queues.get(key);
                queue.waiters.remove(this);
                queue.holder = this;
            }
        }

        /** Returns true if all keys are free and this transaction is first in each queue. Also ends expired turns on those keys. */
        private boolean isNext() {
            boolean isNext = true;
            for (final Key key : requestedKeys.keySet()) {
                final Queue queue = queues.get(key);
                final Locker holder = queue.holder;
                if (holder != null && scheduler.nanoTime() - holder.turnEndNs >= 0) {
                    holder.hasLostTurn = true;
                    holder.turnsLost++;
                    holder.releaseAll();
                }
                isNext &= queue.holder == null && queue.waiters.first() == this;
            }
            return isNext;
        }

        /** Starts a turn. Its length doubles after each lost turn, up to a limit, so that a slow transaction can finish. */
        private void startTurn() {
            turnEndNs = scheduler.nanoTime() + (turnFirstNs << Math.min(turnsLost, TURN_DOUBLINGS_MAX));
        }

        private void releaseAll() {
            if (soleHolder == this) {
                soleHolder = null;
                keysOfSoleHolder = null;
            }
            requestedKeys.forEach((key, use) -> {
                final Queue queue = queues.get(key);
                queue.readers -= use == Access.READ ? 1 : 0;
                queue.waiters.remove(this);
                if (queue.holder == this) {
                    queue.holder = null;
                }
                if (queue.holder == null && queue.waiters.isEmpty()) {
                    queues.remove(key);
                } else if (queue.holder == null) {
                    scheduler.signal(queue.waiters.first().wakeup);
                }
            });
            requestedKeys.clear();
        }

        /** Releases the keys, or leaves their queues after a failed wait. */
        @Override
        public void close() {
            if (ticket != 0) {
                lock.lock();
                try {
                    releaseAll();
                } finally {
                    lock.unlock();
                }
            }
        }
    }
}
