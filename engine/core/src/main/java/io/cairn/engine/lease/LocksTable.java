package io.cairn.engine.lease;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.MachineClient;
import io.cairn.engine.client.MachineClient.Answer;
import io.cairn.engine.client.attempt.CurrentAttempt;
import io.cairn.engine.lease.port.Backend;
import io.cairn.engine.lease.queue.QueueEntry;
import io.cairn.engine.lease.queue.QueueRequests;
import io.cairn.fsm.ApplyStatus;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * One lease's access to {@link Leases#LOCKS_TABLE}. The table's id can change in a restore, which no lease survives. An entry that stays in a queue
 * blocks others while its lease lives, so a delete is repeated in the background until it succeeds. Thread-safe.
 */
final class LocksTable {
    private static final int UNKNOWN = -1;
    private static final long RETRY_NS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long RETRY_MAX_NS = TimeUnit.MINUTES.toNanos(1);

    private final Backend backend;
    private final BooleanSupplier isLeaseLost;
    private volatile int id = UNKNOWN;
    private volatile KeyValueTable opened;

    LocksTable(final Backend backend, final BooleanSupplier isLeaseLost) {
        this.backend = backend;
        this.isLeaseLost = isLeaseLost;
    }

    /** Returns the table's id, and creates the table if there is none. */
    int id(final Supplier<MachineClient> client) {
        int known = id;
        if (known == UNKNOWN) {
            Answer answer = client.get().query(QueueRequests.findTable(Leases.LOCKS_TABLE));
            if (answer.status() == ApplyStatus.NOT_FOUND) {
                answer = client.get().command(QueueRequests.createTable(Leases.LOCKS_TABLE));
            }
            known = QueueRequests.replyOf(answer).tableId();
            id = known;
        }
        return known;
    }

    /** Makes the next attempt to lock begin by looking the table up. */
    void forgetId() {
        id = UNKNOWN;
    }

    /** Opens the table for a transaction that reads an entry. */
    KeyValueTable open(final QueueEntry entry) {
        KeyValueTable table = opened;
        if (table == null || table.id() != entry.tableId()) {
            table = backend.store().table(Leases.LOCKS_TABLE);
            opened = table;
        }
        return table;
    }

    /** Deletes the entry of a held lock. In an outage the request stays queued behind the writes under the lock, and the caller returns. */
    void release(final QueueEntry entry) {
        if (backend.isRemote()) {
            backend.awaitOnClose(CurrentAttempt.repeatably(() -> backend.ordered().commandAsync(entry.delete()))
                .whenComplete((answer, failure) -> deleteLater(entry, failure)));
        } else {
            delete(entry, backend.ordered());
        }
    }

    /** Waits for the first attempt only. */
    void delete(final QueueEntry entry, final MachineClient client) {
        try {
            CurrentAttempt.repeatably(() -> client.command(entry.delete()));
        } catch (final KeyValueException ex) {
            deleteLater(entry, ex);
        }
    }

    /** @param failure why the entry is still there; null if it is gone. */
    void deleteLater(final QueueEntry entry, final Throwable failure) {
        if (failure != null && mayRemain(failure)) {
            backend.scheduler().send(() -> deleteAsync(entry).whenComplete((answer, again) -> deleteLater(entry, again)), RETRY_NS);
        }
    }

    /**
     * Deletes an entry whose put has an unknown outcome. The put may still arrive after a delete, so that is repeated, less and less often, until it
     * has found the key or the lease ends.
     */
    void deleteOnceWritten(final QueueEntry entry) {
        deleteOnceWritten(entry, RETRY_NS);
    }

    private void deleteOnceWritten(final QueueEntry entry, final long delayNs) {
        backend.scheduler().send(() -> deleteAsync(entry).whenComplete((answer, failure) -> {
            final boolean wasThere = failure == null && answer.status() == ApplyStatus.OK;
            if (!wasThere && mayRemain(failure)) {
                deleteOnceWritten(entry, failure == null ? Math.min(2 * delayNs, RETRY_MAX_NS) : delayNs);
            }
        }), delayNs);
    }

    /** The sending thread also renews, so it must not wait for room among the application's requests. */
    private CompletableFuture<Answer> deleteAsync(final QueueEntry entry) {
        return backend.urgent().commandAsync(entry.delete());
    }

    private boolean mayRemain(final Throwable failure) {
        return !isLeaseLost.getAsBoolean() && !Requests.isTableGone(failure);
    }
}
