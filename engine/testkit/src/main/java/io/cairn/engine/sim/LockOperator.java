package io.cairn.engine.sim;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.lease.Leases;
import io.cairn.engine.lease.PrefixCache;
import io.cairn.engine.lease.queue.QueueRequests;

import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/**
 * The operator in a {@link LeaseScenario}. It follows the table of locks with a {@link PrefixCache}, whose staleness it checks, and now and then
 * deletes an entry of the queue or revokes a lease. One thread at a time.
 */
final class LockOperator {
    private static final long ACTION_MAX_NS = 1_500 * Timeline.MS;
    private static final long POLL_NS = 50 * Timeline.MS;

    final SimulatedBackend backend;

    private final SimulatedProcess process;
    private final LockHistory history;
    private final SplittableRandom random;
    private final Coverage coverage;
    private PrefixCache cache;
    private int tableId;
    /** The number of the history's writes that the cache had to have, and had. */
    private int checkedCount;
    private boolean isHealed;
    private boolean isAlone;
    private boolean isDone;

    LockOperator(final int id, final LockHistory history, final SplittableRandom random, final SimulatedCluster.Shared shared, final FaultMix mix) {
        this.history = history;
        this.random = random;
        coverage = shared.coverage();
        backend = new SimulatedBackend(id, random.split(), shared, mix);
        process = backend.process;
        process.start(this::run, "cairn-simulated-operator");
    }

    private void run() {
        final Leases leases = backend.newLeases();
        while (!isDone) {
            try {
                if (cache == null) {
                    tableId = QueueRequests.replyOf(backend.ordered().command(QueueRequests.createTable(Leases.LOCKS_TABLE))).tableId();
                    cache = backend.newCache(Leases.LOCKS_TABLE);
                } else if (!isHealed) {
                    interfere(leases);
                } else if (isAlone && leases.list().isEmpty()) {
                    checkQueueIsEmpty();
                }
                process.park(isHealed ? POLL_NS : random.nextLong(ACTION_MAX_NS));
            } catch (final KeyValueException outage) {
                process.park(POLL_NS);
            }
        }
    }

    private void interfere(final Leases leases) {
        if (random.nextInt(5) == 0) {
            final List<Leases.Status> all = leases.list();
            if (!all.isEmpty()) {
                final long leaseId = all.get(random.nextInt(all.size())).id();
                history.revokedLeases.add(leaseId);
                leases.revoke(leaseId);
            }
            return;
        }
        // An entry of tryLock has no value that would tell whose it is.
        final List<Map.Entry<byte[], byte[]>> entries = cachedQueue().filter(entry -> entry.getValue().length > 0).toList();
        if (!entries.isEmpty()) {
            final Map.Entry<byte[], byte[]> entry = entries.get(random.nextInt(entries.size()));
            history.brokenValues.add(Rows.text(entry.getValue()));
            backend.ordered().command(QueueRequests.delete(tableId, entry.getKey()));
        }
    }

    private Stream<Map.Entry<byte[], byte[]>> cachedQueue() {
        return cache.toMap().entrySet().stream().filter(entry -> Rows.text(entry.getKey()).startsWith(LockUser.LOCK));
    }

    private void checkQueueIsEmpty() {
        final long endedNs = process.nanoTime();
        process.await(() -> currentAtNs() > endedNs, SimulatedProcess.FOREVER);
        if (cachedQueue().findAny().isPresent()) {
            throw new AssertionError("cache: it has an entry of the queue after all leases have ended");
        }
        isDone = true;
    }

    /** Checks that the cache has every write that was acknowledged longer ago than its staleness. */
    void checkCache() {
        while (cache != null && checkedCount < history.writes.size()) {
            final LockHistory.Write write = history.writes.get(checkedCount);
            if (process.clockAt(write.acknowledgedNs()) >= currentAtNs()) {
                return;
            }
            if (cache.get(Rows.bytes(write.key())) == null) {
                throw new AssertionError("cache: it is older than its staleness of " + cache.staleness().toMillis() + " ms, and lacks " + write);
            }
            checkedCount++;
            coverage.add(Coverage.Event.CACHED_WRITE_CHECKED);
        }
    }

    private long currentAtNs() {
        return process.nanoTime() - cache.staleness().toNanos();
    }

    void heal() {
        isHealed = true;
        backend.heal();
    }

    void onUsersKilled() {
        isAlone = true;
    }

    /** Returns true once all leases have ended, and the cache has caught up with that. */
    boolean isDone() {
        return isDone;
    }
}
