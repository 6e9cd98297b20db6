package io.cairn.engine.lease;

import io.cairn.engine.ChangeStream;
import io.cairn.engine.KeyValueChanges;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.LeaseLostException;
import io.cairn.engine.client.MachineClient;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.lease.queue.QueueEntry;
import io.cairn.fsm.ApplyStatus;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/**
 * One attempt to acquire a lock, on the caller's thread. It joins the queue and watches only its predecessor, so a release wakes one waiter. The
 * watch is a hint: only a linearizable read decides that the entry is first.
 */
final class LockWaiter {
    /** The queue is read again after this long without an event, in case the watch is served by a member that has stopped. */
    private static final long RECHECK_NS = TimeUnit.SECONDS.toNanos(1);
    private static final long RETRY_MS = 50;
    private static final int TICKET_DOUBLINGS_MAX = 16;

    private final Lease lease;
    private final Backend backend;
    private final String name;
    private final byte[] prefix;
    private final byte[] value;
    private final long startNs = System.nanoTime();
    private long timeoutNs;
    /** The entry that is or may be in the queue, and must be deleted unless the lock is acquired; otherwise null. */
    private QueueEntry entry;
    private long token;
    /** The first log index whose changes the last read of the queue may have missed. */
    private long nextIndex;
    private boolean hasPredecessorChanged;

    LockWaiter(final Lease lease, final String name, final byte[] value) {
        this.lease = lease;
        this.name = name;
        this.value = value;
        backend = lease.backend();
        prefix = QueueEntry.prefix(name);
    }

    /** Returns the lock, or null after the timeout. */
    FencedLock acquire(final long waitNs) throws InterruptedException {
        timeoutNs = Math.max(0, waitNs);
        try {
            do {
                if (Thread.interrupted()) {
                    throw new InterruptedException("interrupted while waiting for lock '" + name + "'");
                }
                if (lease.state() == Lease.State.LOST) {
                    throw new LeaseLostException(lease.id());
                }
                if (step()) {
                    final FencedLock lock = new FencedLock(lease, name, entry, token);
                    entry = null;
                    return lock;
                }
            } while (leftNs() > 0);
            return null;
        } finally {
            if (entry != null) {
                lease.deleteLockKey(entry.key());
            }
        }
    }

    /** Returns true if the lock is acquired. Otherwise it has waited for a limited time. */
    private boolean step() throws InterruptedException {
        try {
            if (entry == null) {
                enqueue(lease.locksTable());
            }
            final List<Row> rows = lease.locksTable().scan(entry.selfAndPredecessor());
            if (rows.isEmpty() || !Arrays.equals(rows.get(0).key(), entry.key())) {
                // The key was deleted, or the lease has ended. The next step finds out which.
                entry = null;
                return false;
            }
            if (rows.size() == 1) {
                return lease.awaitValid(Math.min(leftNs(), RECHECK_NS));
            }
            awaitChange(rows.get(1).key());
        } catch (final KeyValueException ex) {
            if (!Backend.isOutage(ex) || leftNs() <= 0 && !Thread.currentThread().isInterrupted()) {
                throw ex;
            }
            Thread.sleep(RETRY_MS);
        }
        return false;
    }

    /** Tries the wall clock as a ticket, which is nearly always higher than those in the queue. Each failure means that another contender got in. */
    private void enqueue(final KeyValueTable table) {
        final ThreadLocalRandom random = ThreadLocalRandom.current();
        long ticketMin = 0;
        for (int failures = 0; entry == null; failures++) {
            final long ticket = Math.max(ticketMin, ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now()));
            final QueueEntry tried = new QueueEntry(table.id(), prefix, ticket, random.nextLong(), lease.id());
            final MachineClient.Answer answer = send(tried);
            final ByteBuffer reply = ByteBuffer.wrap(answer.body()).order(ByteOrder.LITTLE_ENDIAN);
            if (answer.status() == ApplyStatus.OK) {
                entry = tried;
                token = reply.getLong();
                nextIndex = answer.index() + 1;
            } else if (reply.getInt() == QueueEntry.LEASE_CONDITION) {
                throw lease.onLost();
            } else {
                // The gap grows, so that a slow contender cannot be overtaken forever.
                final long gap = 1 + random.nextLong(1_000L << Math.min(failures, TICKET_DOUBLINGS_MAX));
                final List<Row> last = table.scan(KeyRange.prefix(prefix).reversed().atMost(1));
                ticketMin = last.isEmpty() ? 0 : QueueEntry.ticketOf(prefix, last.get(0).key()) + gap;
            }
        }
    }

    private MachineClient.Answer send(final QueueEntry tried) {
        final WriteBatch batch = tried.enqueue(value);
        final byte[] command = new byte[batch.lengthBytes()];
        batch.buffer().getBytes(0, command);
        try {
            return backend.command(command);
        } catch (final KeyValueException ex) {
            if (ex.status() == ReplyStatus.UNKNOWN || ex.status() == ReplyStatus.RESULT_DROPPED) {
                // The entry may be in the queue, now or later, but its token is unknown.
                lease.deleteOnceWritten(tried.key());
            }
            throw ex;
        }
    }

    private void awaitChange(final byte[] predecessor) throws InterruptedException {
        final long waitNs = Math.min(leftNs(), RECHECK_NS);
        if (waitNs <= 0) {
            return;
        }
        final long untilNs = System.nanoTime() + waitNs;
        final int tableId = lease.locksTable().id();
        final KeyValueChanges handler = new KeyValueChanges(tableId, predecessor, change -> hasPredecessorChanged = true).withAllEvents();
        hasPredecessorChanged = false;
        int passed = 0;
        try (ChangeStream changes = backend.changes().subscribe(nextIndex, tableId, predecessor)) {
            while (passed >= 0 && !hasPredecessorChanged && untilNs - System.nanoTime() > 0 && !Thread.currentThread().isInterrupted()) {
                passed = changes.poll(handler, 256, Duration.ofNanos(untilNs - System.nanoTime()));
            }
            nextIndex = changes.nextIndex();
        } catch (final EngineException unavailable) {
            passed = ChangeStream.CLOSED;
        }
        if (passed < 0) {
            // Watch from the present. The next read of the queue covers what lies before.
            Thread.sleep(RETRY_MS);
            nextIndex = backend.machine().await(backend.probe()).index() + 1;
        }
    }

    private long leftNs() {
        return timeoutNs - (System.nanoTime() - startNs);
    }
}
