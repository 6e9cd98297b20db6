package io.cairn.engine.sim;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.LeaseLostException;
import io.cairn.engine.client.MachineClient.Answer;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.lease.FencedLock;
import io.cairn.engine.lease.Lease;
import io.cairn.engine.lease.Leases;
import io.cairn.engine.lease.queue.QueueRequests;
import io.cairn.fsm.ApplyStatus;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * An application in a {@link LeaseScenario} that takes a lock through the public API, writes under it and releases it. It is sometimes paused for
 * longer than its lease, and then writes on as if nothing had happened. One thread at a time.
 */
final class LockUser {
    static final String LOCK = "lock";

    private static final long THINK_MAX_NS = 80 * Timeline.MS;
    private static final int WRITES_PER_PAUSE = 15;

    final SimulatedBackend backend;

    private final String name;
    private final SimulatedProcess process;
    private final LockHistory history;
    private final SplittableRandom random;
    private final Timeline timeline;
    private final Coverage coverage;
    /** Each is null unless it is open. */
    private Lease lease;
    private FencedLock lock;
    /** The value of this user's entry in the queue. */
    private String value;
    private int count;
    private boolean isHealed;
    private boolean hasSucceeded;

    LockUser(final int id, final LockHistory history, final SplittableRandom random, final SimulatedCluster.Shared shared, final FaultMix mix) {
        this.history = history;
        this.random = random;
        timeline = shared.timeline();
        coverage = shared.coverage();
        name = "user " + id + " at " + timeline.nowNs() / Timeline.MS;
        backend = new SimulatedBackend(id, random.split(), shared, mix);
        process = backend.process;
        process.start(this::run, "cairn-simulated-user");
    }

    private void run() {
        final Leases leases = backend.newLeases();
        while (!hasSucceeded) {
            try {
                if (lease == null) {
                    lease = leases.grant(Duration.ofNanos(LeaseScenario.TTL_NS));
                }
                takeTurn();
            } catch (final LeaseLostException lost) {
                require(lease.state() == Lease.State.LOST, "was refused for a lease that it does not call lost");
                think();
                lease = null;
            } catch (final KeyValueException outage) {
                think();
            } catch (final InterruptedException ex) {
                throw new IllegalStateException(ex);
            }
        }
    }

    private void takeTurn() throws InterruptedException {
        final boolean isLast = isHealed;
        if (random.nextInt(4) == 0) {
            value = "";
            lock = lease.tryLock(LOCK, Duration.ofNanos(random.nextBoolean() ? 0 : random.nextLong(LeaseScenario.TTL_NS)));
        } else {
            value = name + "/" + count++;
            lock = lease.campaign(LOCK, Rows.bytes(value));
        }
        if (lock != null) {
            require(isRenewedRecently(), "acquired the lock while its lease was in doubt");
            coverage.add(Coverage.Event.LOCK_ACQUIRED);
            try {
                hasSucceeded = hold() && isLast;
            } finally {
                release();
            }
        }
        think();
    }

    /** Returns true if all writes were accepted. */
    private boolean hold() {
        final List<Lease.State> told = new ArrayList<>();
        lock.onStateChange(told::add);
        do {
            if (!isHealed && random.nextInt(WRITES_PER_PAUSE) == 0) {
                process.pause(random.nextLong(LeaseScenario.TTL_NS / 2, 3 * LeaseScenario.TTL_NS));
            }
            process.park(random.nextLong(random.nextInt(8) == 0 ? LeaseScenario.TTL_NS / 2 : THINK_MAX_NS));
            if (!writeOrRetry()) {
                coverage.add(Coverage.Event.FORMER_HOLDER_REFUSED);
                process.await(() -> told.contains(Lease.State.LOST), SimulatedProcess.FOREVER);
                coverage.add(Coverage.Event.BROKEN_LOCK_REPORTED, history.brokenValues.contains(value) ? 1 : 0);
                return false;
            }
        } while (random.nextBoolean());
        return true;
    }

    /** A simulated client lets its session expire while it waits for the lock, so the first write of every turn may have an unknown outcome. */
    private boolean writeOrRetry() {
        try {
            return write();
        } catch (final KeyValueException unknown) {
            if (!isHealed) {
                throw unknown;
            }
            return write();
        }
    }

    /** The keys go into the table of locks, so that one cache sees them and the queue. */
    private boolean write() {
        final int tableId = QueueRequests.replyOf(backend.ordered().query(QueueRequests.findTable(Leases.LOCKS_TABLE))).tableId();
        final String key = name + "/" + count++;
        final boolean wasLost = lock.state() == Lease.State.LOST;
        final Answer answer = backend.ordered().command(QueueRequests.write(lock.fence(new WriteBatch()).put(tableId, Rows.bytes(key), new byte[0])));
        if (answer.status() != ApplyStatus.OK) {
            return false;
        }
        history.add(new LockHistory.Write(key, answer.index(), lock.token(), timeline.nowNs()));
        require(!wasLost, "wrote under a lock that it called lost");
        return true;
    }

    private void release() {
        final FencedLock held = lock;
        lock = null;
        if (!isHealed && random.nextInt(8) == 0) {
            lease = null;
            held.lease().close();
        } else {
            held.close();
        }
    }

    private void think() {
        process.park(random.nextLong(THINK_MAX_NS));
    }

    /** Ends this user's own faults. It then stops after one more turn with the lock, but keeps its lease, and any entry that it failed to delete. */
    void heal() {
        isHealed = true;
        backend.heal();
    }

    boolean hasSucceeded() {
        return hasSucceeded;
    }

    /** Compares the lease's state with the replies that the process has got. That must hold while it is paused too. */
    void checkState() {
        require(lease == null || lease.state() != Lease.State.VALID || isRenewedRecently(), "calls its lease valid without a recent renewal");
    }

    private boolean isRenewedRecently() {
        return process.nanoTime() - process.clockAt(renewedNs()) <= LeaseScenario.TTL_NS * 2 / 3;
    }

    /** Returns when the last successful grant or renewal of the lease was made. */
    long renewedNs() {
        return backend.urgentLane.renewedNs(lease.id());
    }

    boolean hasLeaseExpired() {
        return lease != null && lease.state() == Lease.State.LOST && !history.revokedLeases.contains(lease.id());
    }

    /** Returns true if both call the lock valid, this user was first, and the operator has left it alone. */
    boolean isOvertakenBy(final LockUser other) {
        return isCertainHolder() && other.isCertainHolder() && lock.token() < other.lock.token() && !history.brokenValues.contains(value) &&
            !history.revokedLeases.contains(lease.id());
    }

    private boolean isCertainHolder() {
        return lock != null && lock.state() == Lease.State.VALID;
    }

    private void require(final boolean condition, final String otherwise) {
        if (!condition) {
            throw new AssertionError("lease: a user " + otherwise + ": " + this);
        }
    }

    @Override
    public String toString() {
        return name + " with " + (lock == null ? lease : lock) + (hasSucceeded ? ", done" : "");
    }
}
