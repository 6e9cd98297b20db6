package io.cairn.engine.lease;

import io.cairn.engine.client.LeaseLostException;
import io.cairn.engine.client.MachineClient.Answer;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.lease.queue.QueueEntry;
import io.cairn.engine.lease.queue.QueueRequests;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * A lock that was acquired, or the leadership of an election. It is held until it is closed, its lease ends, or someone <i>breaks</i> it by deleting
 * its key. That can happen at any moment, and {@link #state()} only warns of it. So {@linkplain #fence(WriteBatch) fence} writes to the store, and
 * give other systems the {@link #token()}. Any thread may use and close it.
 */
public final class FencedLock implements AutoCloseable {
    private final Lease lease;
    private final String name;
    private final QueueEntry entry;
    private final long token;
    private final AtomicBoolean isClosed = new AtomicBoolean();
    private final StateListeners listeners;
    /** True while a check is under way, which then owns the two fields below, and for good once the key is gone. */
    private volatile boolean isChecking;
    /** When the last read that found the key was sent. */
    private volatile long confirmedNs;
    private volatile boolean isKeyGone;

    FencedLock(final Lease lease, final String name, final QueueEntry entry, final long token, final long confirmedNs) {
        this.lease = lease;
        this.name = name;
        this.entry = entry;
        this.token = token;
        this.confirmedNs = confirmedNs;
        listeners = new StateListeners(lease.backend().scheduler(), this::state, this::validForNs);
    }

    /** Returns a number that is higher than that of every earlier holder. Another system should refuse a token below the highest it has seen. */
    public long token() {
        return token;
    }

    /** Returns the lease that the lock depends on, whose state warns of losing it. */
    public Lease lease() {
        return lease;
    }

    /**
     * Returns whether the lock is held, as far as this process knows. It is {@code LOST} about half a second after it was broken or its lease was
     * revoked. It is {@code IN_DOUBT} if the lease was not renewed, or the key not read, for two thirds of the time to live.
     */
    public Lease.State state() {
        if (isClosed.get() || isKeyGone || lease.isLost()) {
            return Lease.State.LOST;
        }
        return validForNs() > 0 ? Lease.State.VALID : Lease.State.IN_DOUBT;
    }

    /** Adds a listener for changes of the {@link #state()}, like {@link Lease#onStateChange}. It is not told of this lock's {@link #close()}. */
    public FencedLock onStateChange(final Consumer<Lease.State> listener) {
        listeners.add(listener);
        return this;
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
        if (isKeyGone || transaction.table(lease.locksTable().open(entry)).get(entry.key()) == null) {
            throw new LeaseLostException("lock '" + name + "' is no longer held; acquire it again");
        }
    }

    /** Releases the lock. If the store cannot be reached, the release is repeated in the background while the lease lives. */
    @Override
    public void close() {
        listeners.close();
        if (isClosed.getAndSet(true)) {
            return;
        }
        lease.onClosed(this);
        if (!isKeyGone && !lease.isLost()) {
            lease.locksTable().release(entry);
        }
    }

    String name() {
        return name;
    }

    void updateListeners() {
        listeners.update();
    }

    private long validForNs() {
        return Math.min(lease.validForNs(), lease.validForNs(confirmedNs));
    }

    /** Reads the key, unless the previous check is still under way. Called by the sending thread. */
    void check() {
        if (isChecking || lease.isLost()) {
            return;
        }
        isChecking = true;
        final long sentNs = lease.backend().scheduler().nanoTime();
        lease.backend().urgent().queryAsync(entry.selfAndPredecessor()).whenComplete((answer, failure) -> onKeyRead(sentNs, answer, failure));
    }

    private void onKeyRead(final long sentNs, final Answer answer, final Throwable failure) {
        if (failure == null && entry.isFirstOf(QueueRequests.keysOf(answer))) {
            confirmedNs = sentNs;
        } else if (failure == null || Requests.isTableGone(failure)) {
            isKeyGone = true;
            lease.backend().scheduler().send(this::findCause, 0);
        }
        isChecking = isKeyGone;
        listeners.update();
    }

    /** Tells the lease whether it has ended, or only this lock. */
    private void findCause() {
        lease.backend().urgent().queryAsync(Requests.findLease(lease.id())).whenComplete((answer, failure) -> {
            if (failure == null && !Requests.isAliveIn(answer, lease.id())) {
                lease.onLost();
            } else {
                lease.onBroken(this);
            }
        });
    }

    @Override
    public String toString() {
        return "lock '" + name + "' with token " + token + " under " + lease;
    }
}
