package io.cairn.engine.lease;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.LeaseLostException;
import io.cairn.engine.client.MachineClient;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.lease.port.Backend;
import io.cairn.engine.lease.port.Scheduler;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.lease.LeaseCommands;
import io.cairn.fsm.lease.LeaseRules;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * A lease that this process renews, every quarter of its time to live. Its keys and locks go when it ends. Thread-safe.
 *
 * <p>{@link #state()} is a warning, not a protection: the process may be paused just after it has seen {@link State#VALID}. Only writes that require
 * the lease or a lock, or that present a fencing token, are safe from that.
 */
public final class Lease implements AutoCloseable {
    /** What this process knows about a lease or a {@linkplain FencedLock#state() lock}. */
    public enum State {
        /** The store confirmed it so recently that it cannot have expired. Someone may still have revoked the lease or broken the lock since. */
        VALID,
        /**
         * The store has not confirmed it for two thirds of the time to live. Stop the work that it protects until it is valid again. A lease is also
         * in doubt from when one of its locks is broken until that lock is closed or acquired again.
         */
        IN_DOUBT,
        /** It has ended, or was closed. This is final. */
        LOST
    }

    private static final int RENEWALS_PER_TTL = 4;
    private static final long RETRY_NS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final byte[] NO_VALUE = new byte[0];

    private final Leases leases;
    private final long id;
    private final long ttlMs;
    private final long certainNs;
    private final byte[] renewal;
    private final Scheduler scheduler;
    private final StateListeners listeners;
    private final LocksTable locksTable;
    private final HeldLocks locks;
    /** When the last successful renewal was sent. It only grows, and is written under this object's monitor, like {@link #isLost}. */
    private volatile long confirmedNs;
    private volatile boolean isLost;
    /** When the last renewal was sent, and the only scheduled one. Guarded by this object's monitor. */
    private long lastSentNs;
    private Future<?> nextRenewal;

    Lease(final Leases leases, final long id, final long ttlMs, final long sentNs) {
        this.leases = leases;
        this.id = id;
        this.ttlMs = ttlMs;
        certainNs = TimeUnit.MILLISECONDS.toNanos(LeaseRules.certainMs(ttlMs));
        renewal = LeaseCommands.renew(id);
        confirmedNs = sentNs;
        scheduler = leases.backend().scheduler();
        listeners = new StateListeners(scheduler, this::state, this::validForNs);
        locksTable = new LocksTable(leases.backend(), this::isLost);
        locks = new HeldLocks(scheduler);
    }

    synchronized void start() {
        scheduleRenewal(confirmedNs + periodNs() - scheduler.nanoTime());
    }

    /** Returns the id, for {@link WriteBatch#putLeased} and {@link WriteBatch#ifLeaseAlive}. Tools print it in hexadecimal. */
    public long id() {
        return id;
    }

    /** Returns the time to live that the lease was granted with. */
    public Duration timeToLive() {
        return Duration.ofMillis(ttlMs);
    }

    /** Returns the state at this moment, by this process's monotonic clock. It does not depend on any thread having run. */
    public State state() {
        if (isLost) {
            return State.LOST;
        }
        return validForNs() > 0 && !locks.isAnyBroken() ? State.VALID : State.IN_DOUBT;
    }

    /**
     * Adds a listener for changes of the state. It is first told the present state, unless that is {@link State#VALID}, and is not told of
     * {@link #close()}. All listeners of one {@link Leases} share a thread, so one that blocks delays the others' warnings.
     */
    public Lease onStateChange(final Consumer<State> listener) {
        listeners.add(listener);
        return this;
    }

    /**
     * Sets a key that is removed when this lease ends.
     *
     * @throws LeaseLostException if the lease has ended.
     * @throws KeyValueException with {@code UNKNOWN_TABLE} if the table was dropped or belongs to another store.
     */
    public void put(final KeyValueTable table, final byte[] key, final byte[] value) {
        leases.requireOwn(table);
        if (!leases.backend().store().write(new WriteBatch().putLeased(table.id(), key, value, id)).isApplied()) {
            throw onLost();
        }
    }

    /**
     * Acquires a lock, after all who asked for it earlier. It waits through outages. The lock is not reentrant: a second call waits for the first to
     * be released, even with the same lease.
     *
     * @throws LeaseLostException if the lease ends first.
     */
    public FencedLock lock(final String name) throws InterruptedException {
        return new LockWaiter(this, name, NO_VALUE).acquire(LockWaiter.FOREVER);
    }

    /**
     * Like {@link #lock}, but leaves the queue and returns null after the timeout. Each request gets at least a second, so a timeout of zero acquires
     * a free lock, and an outage prolongs the call by about that long at most.
     *
     * @throws KeyValueException if the store cannot be reached when the time is up, so that it is unknown whether the lock is free.
     */
    public FencedLock tryLock(final String name, final Duration timeout) throws InterruptedException {
        return new LockWaiter(this, name, NO_VALUE).acquire(TimeUnit.NANOSECONDS.convert(timeout));
    }

    /**
     * Waits to become the leader of an election, which is to hold the lock of that name. Closing the result resigns.
     *
     * @param value what {@linkplain Leases#observe observers} see while this candidate leads, such as its address.
     */
    public FencedLock campaign(final String election, final byte[] value) throws InterruptedException {
        return new LockWaiter(this, election, value.clone()).acquire(LockWaiter.FOREVER);
    }

    /** Revokes the lease and waits until its keys are gone, even if interrupted. If the store cannot be reached, the lease is left to expire. */
    @Override
    public void close() {
        if (abandon()) {
            Revocation.run(backend(), List.of(id));
        }
    }

    /** Stops renewing and reporting. Returns false if the lease was already lost. */
    synchronized boolean abandon() {
        if (isLost) {
            return false;
        }
        listeners.close();
        end();
        return true;
    }

    /** Records that the store has called the lease ended, and returns the exception for that. */
    LeaseLostException onLost() {
        end();
        return new LeaseLostException(id);
    }

    private synchronized void end() {
        isLost = true;
        cancelRenewal();
        leases.forget(this);
        updateListeners();
    }

    boolean isLost() {
        return isLost;
    }

    /** Returns the time until the lease is in doubt, unless it is renewed. */
    long validForNs() {
        return validForNs(confirmedNs);
    }

    /** Returns how much longer the answer to a request may be relied on. */
    long validForNs(final long sentNs) {
        return certainNs - (scheduler.nanoTime() - sentNs);
    }

    Backend backend() {
        return leases.backend();
    }

    LocksTable locksTable() {
        return locksTable;
    }

    FencedLock hold(final FencedLock lock) {
        if (locks.add(lock)) {
            listeners.update();
        }
        return lock;
    }

    void onClosed(final FencedLock lock) {
        if (locks.remove(lock)) {
            listeners.update();
        }
    }

    void onBroken(final FencedLock lock) {
        locks.onBroken(lock);
        listeners.update();
    }

    /** Does not wait for earlier renewals, so that a leader that logs without committing still sees this client as alive. */
    private void renew() {
        final long sentNs = scheduler.nanoTime();
        synchronized (this) {
            if (isLost) {
                return;
            }
            lastSentNs = sentNs;
            scheduleRenewal(periodNs());
        }
        backend().urgent().commandAsync(renewal).whenComplete((answer, failure) -> onRenewal(sentNs, answer, failure));
    }

    private synchronized void onRenewal(final long sentNs, final MachineClient.Answer answer, final Throwable failure) {
        if (isLost) {
            return;
        }
        if (failure == null ? answer.status() != ApplyStatus.OK : Requests.isClosed(failure)) {
            end();
            return;
        }
        if (failure == null && sentNs - confirmedNs > 0) {
            confirmedNs = sentNs;
            updateListeners();
        }
        if (failure != null && sentNs == lastSentNs) {
            scheduleRenewal(RETRY_NS);
        }
    }

    private void updateListeners() {
        listeners.update();
        locks.all().forEach(FencedLock::updateListeners);
    }

    private void scheduleRenewal(final long delayNs) {
        cancelRenewal();
        nextRenewal = scheduler.send(this::renew, delayNs);
    }

    private void cancelRenewal() {
        if (nextRenewal != null) {
            nextRenewal.cancel(false);
        }
    }

    private long periodNs() {
        return TimeUnit.MILLISECONDS.toNanos(ttlMs) / RENEWALS_PER_TTL;
    }

    @Override
    public String toString() {
        return "lease " + Long.toHexString(id) + " (" + state() + ")";
    }
}
