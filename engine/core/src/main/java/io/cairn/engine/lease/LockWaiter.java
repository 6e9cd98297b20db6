package io.cairn.engine.lease;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.LeaseLostException;
import io.cairn.engine.client.MachineClient;
import io.cairn.engine.client.MachineClient.Answer;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.lease.port.Backend;
import io.cairn.engine.lease.port.Scheduler;
import io.cairn.engine.lease.port.Watch;
import io.cairn.engine.lease.queue.QueueEntry;
import io.cairn.engine.lease.queue.QueueRequests;
import io.cairn.fsm.ApplyStatus;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * One attempt to acquire a lock, on the caller's thread. It joins the queue and watches only its predecessor, so a release wakes one waiter. The
 * watch is a hint. The lock is acquired only if:
 * <ol>
 * <li>a linearizable read finds this entry, and none before it;</li>
 * <li>the lease is alive at the index of that read or later, since the keys of an ended lease are not all deleted at once;</li>
 * <li>neither the lease nor that read is in doubt by this process's clock, since a reply can be delayed.</li>
 * </ol>
 */
final class LockWaiter {
    static final long FOREVER = Long.MAX_VALUE;

    /** The queue is read again after this long without an event, in case the watch is served by a member that has stopped. */
    private static final long RECHECK_NS = TimeUnit.SECONDS.toNanos(1);
    /** A request gets this long even if less of the timeout is left, so that a timeout of zero acquires a free lock. */
    private static final long REQUEST_MIN_NS = TimeUnit.SECONDS.toNanos(1);
    private static final long RETRY_NS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final int TICKET_DOUBLINGS_MAX = 16;

    private final Lease lease;
    private final Backend backend;
    private final Scheduler scheduler;
    private final LocksTable table;
    private final String name;
    private final byte[] prefix;
    private final byte[] value;
    private final long startNs;
    private long timeoutNs;
    /** The entry that is or may be in the queue, and must be deleted unless the lock is acquired; otherwise null. */
    private QueueEntry entry;
    private long token;
    /** The highest log index at which the lease is known to be alive. */
    private long aliveIndex;
    private boolean hasPredecessorChanged;
    /** Why the last step did not reach the store; null if it did. */
    private KeyValueException outage;

    LockWaiter(final Lease lease, final String name, final byte[] value) {
        this.lease = lease;
        this.name = name;
        this.value = value;
        backend = lease.backend();
        scheduler = backend.scheduler();
        table = lease.locksTable();
        prefix = QueueEntry.prefix(name);
        startNs = scheduler.nanoTime();
    }

    /** Returns the lock, or null after the timeout. */
    FencedLock acquire(final long waitNs) throws InterruptedException {
        timeoutNs = Math.max(0, waitNs);
        try {
            requireWanted();
            do {
                final FencedLock lock = tryStep();
                if (lock != null) {
                    entry = null;
                    return lease.hold(lock);
                }
                requireWanted();
            } while (leftNs() > 0);
            if (outage != null) {
                throw outage;
            }
            return null;
        } finally {
            leaveQueue();
        }
    }

    private void requireWanted() throws InterruptedException {
        if (Thread.interrupted()) {
            throw new InterruptedException("interrupted while waiting for lock '" + name + "'");
        }
        if (lease.isLost()) {
            throw new LeaseLostException(lease.id());
        }
    }

    private void leaveQueue() {
        if (entry != null && outage != null) {
            table.deleteLater(entry, outage);
        } else if (entry != null) {
            table.delete(entry, backend.ordered(REQUEST_MIN_NS));
        }
    }

    private FencedLock tryStep() {
        outage = null;
        while (true) {
            try {
                return step();
            } catch (final KeyValueException ex) {
                // In an outage too: further attempts then fail at that read, and leave no more puts with an unknown outcome.
                table.forgetId();
                if (Requests.isOutage(ex)) {
                    outage = ex;
                    pause();
                    return null;
                }
                if (!Requests.isTableGone(ex)) {
                    throw ex;
                }
                entry = null;
            }
        }
    }

    /** Returns the lock if it is acquired. Otherwise it has waited for a limited time. */
    private FencedLock step() {
        if (entry == null) {
            enqueue(table.id(this::client));
        }
        final long readNs = scheduler.nanoTime();
        final Answer queue = readQueue();
        final List<byte[]> keys = QueueRequests.keysOf(queue);
        if (!entry.isFirstOf(keys)) {
            // Unless the lease has ended, someone deleted the key, and the next step joins the queue again.
            entry = null;
            requireAlive();
            return null;
        }
        if (keys.size() > 1) {
            awaitChange(keys.get(1), queue.index() + 1);
            return null;
        }
        if (aliveIndex < queue.index()) {
            requireAlive();
        }
        final FencedLock lock = new FencedLock(lease, name, entry, token, readNs);
        if (lock.state() == Lease.State.VALID) {
            return lock;
        }
        pause();
        return null;
    }

    /** If the lock has probably been handed over, the lease is read in the same round trip. */
    private Answer readQueue() {
        final MachineClient client = client();
        if (!hasPredecessorChanged) {
            return client.query(entry.selfAndPredecessor());
        }
        hasPredecessorChanged = false;
        final CompletableFuture<Answer> queue = client.queryAsync(entry.selfAndPredecessor());
        requireAlive();
        return client.await(queue);
    }

    private void requireAlive() {
        final Answer answer = client().query(Requests.findLease(lease.id()));
        if (!Requests.isAliveIn(answer, lease.id())) {
            throw lease.onLost();
        }
        aliveIndex = answer.index();
    }

    /** Tries the wall clock as a ticket, which is nearly always higher than those in the queue. Each failure means that another contender got in. */
    private void enqueue(final int tableId) {
        long ticketMin = 0;
        for (int failures = 0; entry == null; failures++) {
            final long ticket = Math.max(ticketMin, scheduler.epochMicros());
            final QueueEntry tried = new QueueEntry(tableId, prefix, ticket, scheduler.randomLong(), lease.id());
            final Answer answer = send(tried);
            if (answer.status() == ApplyStatus.OK) {
                entry = tried;
                token = QueueRequests.replyOf(answer).number();
                aliveIndex = answer.index();
            } else if (QueueRequests.replyOf(answer).failedCondition() == QueueEntry.LEASE_CONDITION) {
                throw lease.onLost();
            } else {
                // The gap grows, so that a slow contender cannot be overtaken forever.
                final long gap = 1 + Math.floorMod(scheduler.randomLong(), 1_000L << Math.min(failures, TICKET_DOUBLINGS_MAX));
                final List<byte[]> last = QueueRequests.keysOf(client().query(tried.endOfQueue()));
                ticketMin = last.isEmpty() ? 0 : QueueEntry.ticketOf(prefix, last.get(0)) + gap;
            }
        }
    }

    private Answer send(final QueueEntry tried) {
        try {
            return client().command(QueueRequests.write(tried.enqueue(value)));
        } catch (final KeyValueException ex) {
            if (ex.status() == ReplyStatus.UNKNOWN || ex.status() == ReplyStatus.RESULT_DROPPED) {
                // The entry may be in the queue, now or later, but its token is unknown.
                table.deleteOnceWritten(tried);
            }
            throw ex;
        }
    }

    private void awaitChange(final byte[] predecessor, final long fromIndex) {
        final long waitNs = Math.min(leftNs(), RECHECK_NS);
        if (waitNs <= 0) {
            return;
        }
        final long untilNs = scheduler.nanoTime() + waitNs;
        boolean isWatching = true;
        try (Watch watch = backend.watch(fromIndex, backend.historyId(), 0, entry.tableId(), predecessor, change -> hasPredecessorChanged = true)) {
            while (isWatching && !hasPredecessorChanged && untilNs - scheduler.nanoTime() > 0 && !Thread.currentThread().isInterrupted()) {
                isWatching = watch.poll(untilNs - scheduler.nanoTime());
            }
        } catch (final EngineException unavailable) {
            isWatching = false;
        }
        if (!isWatching) {
            pause();
        }
    }

    private MachineClient client() {
        return timeoutNs == FOREVER ? backend.ordered() : backend.ordered(Math.max(leftNs(), REQUEST_MIN_NS));
    }

    private void pause() {
        scheduler.park(Math.min(leftNs(), RETRY_NS));
    }

    private long leftNs() {
        return timeoutNs - (scheduler.nanoTime() - startNs);
    }
}
