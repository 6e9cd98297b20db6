package io.cairn.engine.lease;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.LeaseLostException;
import io.cairn.engine.client.MachineClient;
import io.cairn.engine.client.WriteBatch;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.lease.LeaseCommands;
import io.cairn.fsm.lease.LeaseRules;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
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
    /** What this process knows about a lease. */
    public enum State {
        /** A renewal succeeded so recently that the lease cannot have expired. Someone may still have revoked it since. */
        VALID,
        /** No renewal has succeeded for two thirds of the time to live. Stop the work that the lease protects until it is valid again. */
        IN_DOUBT,
        /** The lease has ended, or was closed. This is final. */
        LOST
    }

    private static final int RENEWALS_PER_TTL = 4;
    private static final long RETRY_NS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long RETRY_MAX_NS = TimeUnit.MINUTES.toNanos(1);
    private static final byte[] NO_VALUE = new byte[0];

    private final Leases leases;
    private final long id;
    private final long ttlMs;
    private final long certainNs;
    private final byte[] renewal;
    private final List<Consumer<State>> listeners = new CopyOnWriteArrayList<>();
    /** When the last successful renewal was sent. It only grows, and is written under this object's monitor, like {@link #isLost}. */
    private volatile long confirmedNs;
    private volatile boolean isLost;
    private volatile KeyValueTable locksTable;
    /** When the last renewal was sent, and the only scheduled tasks of each thread. Guarded by this object's monitor. */
    private long lastSentNs;
    private Future<?> nextRenewal;
    private Future<?> nextReport;
    /** The state that the listeners know. Owned by the reporting thread. */
    private State reported = State.VALID;

    Lease(final Leases leases, final long id, final long ttlMs, final long sentNs) {
        this.leases = leases;
        this.id = id;
        this.ttlMs = ttlMs;
        certainNs = TimeUnit.MILLISECONDS.toNanos(LeaseRules.certainMs(ttlMs));
        renewal = LeaseCommands.renew(id);
        confirmedNs = sentNs;
    }

    synchronized void start() {
        scheduleRenewal(confirmedNs + periodNs() - System.nanoTime());
        scheduleReport(0);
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
        return isLost ? State.LOST : System.nanoTime() - confirmedNs < certainNs ? State.VALID : State.IN_DOUBT;
    }

    /**
     * Adds a listener for changes of the state. It is first told the present state, unless that is {@link State#VALID}, and is not told of
     * {@link #close()}. All listeners of one {@link Leases} share a thread, so one that blocks delays the others' warnings.
     */
    public Lease onStateChange(final Consumer<State> listener) {
        Objects.requireNonNull(listener, "listener");
        leases.threads().report(() -> {
            listeners.add(listener);
            if (reported != State.VALID) {
                Backend.runListener(() -> listener.accept(reported));
            }
        }, 0);
        return this;
    }

    /**
     * Sets a key that is removed when this lease ends.
     *
     * @throws LeaseLostException if the lease has ended.
     */
    public void put(final KeyValueTable table, final byte[] key, final byte[] value) {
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
        return new LockWaiter(this, name, NO_VALUE).acquire(Long.MAX_VALUE);
    }

    /** Like {@link #lock}, but leaves the queue and returns null after the timeout. A call that is under way in an outage can exceed it. */
    public FencedLock tryLock(final String name, final Duration timeout) throws InterruptedException {
        return new LockWaiter(this, name, NO_VALUE).acquire(TimeUnit.NANOSECONDS.convert(timeout));
    }

    /**
     * Waits to become the leader of an election, which is to hold the lock of that name. Closing the result resigns.
     *
     * @param value what {@linkplain Leases#observe observers} see while this candidate leads, such as its address.
     */
    public FencedLock campaign(final String election, final byte[] value) throws InterruptedException {
        return new LockWaiter(this, election, value.clone()).acquire(Long.MAX_VALUE);
    }

    /** Revokes the lease and waits until its keys are gone. If the store cannot be reached, the lease is left to expire. */
    @Override
    public void close() {
        if (abandon()) {
            try {
                leases.revoke(id);
            } catch (final KeyValueException unreachable) {
                // Nobody renews it any more.
            }
        }
    }

    /** Stops renewing and reporting. Returns false if the lease was already lost. */
    synchronized boolean abandon() {
        if (isLost) {
            return false;
        }
        isLost = true;
        nextRenewal.cancel(false);
        nextReport.cancel(false);
        leases.forget(this);
        notifyAll();
        return true;
    }

    /** Records that the store has called the lease ended, and returns the exception for that. */
    LeaseLostException onLost() {
        if (abandon()) {
            leases.threads().report(() -> tell(State.LOST), 0);
        }
        return new LeaseLostException(id);
    }

    /** Waits while the lease is in doubt, at most for the given time. Returns true if it is valid. */
    synchronized boolean awaitValid(final long timeoutNs) throws InterruptedException {
        if (state() == State.IN_DOUBT) {
            TimeUnit.NANOSECONDS.timedWait(this, timeoutNs);
        }
        return state() == State.VALID;
    }

    Backend backend() {
        return leases.backend();
    }

    /** The table is opened for each lease, because its id can change in a restore, which no lease survives. */
    KeyValueTable locksTable() {
        if (locksTable == null) {
            locksTable = backend().store().createTable(Leases.LOCKS_TABLE);
        }
        return locksTable;
    }

    /** Deletes a key of a lock's queue. If that fails, it is repeated in the background, because the key blocks others while this lease lives. */
    void deleteLockKey(final byte[] key) {
        try {
            locksTable().delete(key);
        } catch (final KeyValueException ex) {
            deleteLater(key, ex);
        }
    }

    /**
     * Deletes a key whose put has an unknown outcome. The put may still arrive after a delete, so that is repeated, less and less often, until it has
     * found the key or this lease ends.
     */
    void deleteOnceWritten(final byte[] key) {
        deleteOnceWritten(key, RETRY_NS);
    }

    private void deleteOnceWritten(final byte[] key, final long delayNs) {
        leases.threads().send(() -> locksTable.deleteAsync(key).whenComplete((wasThere, failure) -> {
            if (!isLost && !Boolean.TRUE.equals(wasThere) && !isTableGone(failure)) {
                deleteOnceWritten(key, failure == null ? Math.min(2 * delayNs, RETRY_MAX_NS) : delayNs);
            }
        }), delayNs);
    }

    private static boolean isTableGone(final Throwable failure) {
        return failure instanceof KeyValueException failed && failed.status() == ApplyStatus.UNKNOWN_TABLE;
    }

    private void deleteLater(final byte[] key, final Throwable failure) {
        if (failure != null && !isLost && !isTableGone(failure)) {
            leases.threads().send(() -> locksTable.deleteAsync(key).whenComplete((wasThere, again) -> deleteLater(key, again)), RETRY_NS);
        }
    }

    /** Does not wait for earlier renewals, so that a leader that logs without committing still sees this client as alive. */
    private void renew() {
        final long sentNs = System.nanoTime();
        synchronized (this) {
            if (isLost) {
                return;
            }
            lastSentNs = sentNs;
            scheduleRenewal(periodNs());
        }
        backend().machine().commandAsync(renewal).whenComplete((answer, failure) -> onRenewal(sentNs, answer, failure));
    }

    private synchronized void onRenewal(final long sentNs, final MachineClient.Answer answer, final Throwable failure) {
        if (isLost) {
            return;
        }
        if (failure == null ? answer.status() != ApplyStatus.OK : Backend.isClosed(failure)) {
            onLost();
            return;
        }
        if (failure == null && sentNs - confirmedNs > 0) {
            confirmedNs = sentNs;
            scheduleReport(0);
            notifyAll();
        }
        if (failure != null && sentNs == lastSentNs) {
            scheduleRenewal(RETRY_NS);
        }
    }

    private void report() {
        final State state;
        synchronized (this) {
            state = state();
            if (state == State.VALID) {
                scheduleReport(confirmedNs + certainNs - System.nanoTime());
            }
        }
        if (state != State.LOST) {
            tell(state);
        }
    }

    private void tell(final State state) {
        if (state != reported) {
            reported = state;
            listeners.forEach(listener -> Backend.runListener(() -> listener.accept(state)));
        }
    }

    private void scheduleRenewal(final long delayNs) {
        cancel(nextRenewal);
        nextRenewal = leases.threads().send(this::renew, delayNs);
    }

    private void scheduleReport(final long delayNs) {
        cancel(nextReport);
        nextReport = leases.threads().report(this::report, delayNs);
    }

    private static void cancel(final Future<?> task) {
        if (task != null) {
            task.cancel(false);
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
