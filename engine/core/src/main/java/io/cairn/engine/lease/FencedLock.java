package io.cairn.engine.lease;

import io.cairn.engine.client.LeaseLostException;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.lease.queue.QueueEntry;

import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A lock that was acquired, or the leadership of an election. It is held until it is closed or its lease ends, which can happen at any moment. So
 * {@linkplain #fence(WriteBatch) fence} writes to the store, and give other systems the {@link #token()}. Any thread may use and close it.
 */
public final class FencedLock implements AutoCloseable {
    private final Lease lease;
    private final String name;
    private final QueueEntry entry;
    private final long token;
    private final AtomicBoolean isClosed = new AtomicBoolean();

    FencedLock(final Lease lease, final String name, final QueueEntry entry, final long token) {
        this.lease = lease;
        this.name = name;
        this.entry = entry;
        this.token = token;
    }

    /** Returns a number that is higher than that of every earlier holder. Another system should refuse a token below the highest it has seen. */
    public long token() {
        return token;
    }

    /** Returns the lease that the lock depends on, whose state warns of losing it. */
    public Lease lease() {
        return lease;
    }

    /** Adds two conditions to a batch that has no operations yet, so that it is applied only while this lock is held. Returns the batch. */
    public WriteBatch fence(final WriteBatch batch) {
        return entry.fence(batch);
    }

    /**
     * Makes a transaction commit only while this lock is held.
     *
     * @throws LeaseLostException here or from the commit, if it is not.
     */
    public void fence(final Transaction transaction) {
        transaction.requireLease(lease.id());
        if (transaction.table(lease.locksTable()).get(entry.key()) == null) {
            throw new LeaseLostException("lock '" + name + "' is no longer held; acquire it again");
        }
    }

    /** Releases the lock. If the store cannot be reached, the release is repeated in the background while the lease lives. */
    @Override
    public void close() {
        if (!isClosed.getAndSet(true) && lease.state() != Lease.State.LOST) {
            lease.deleteLockKey(entry.key());
        }
    }

    @Override
    public String toString() {
        return "lock '" + name + "' with token " + token + " under " + lease;
    }
}
