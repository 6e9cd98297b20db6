package io.cairn.engine.lease;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.MachineClient;
import io.cairn.engine.client.MachineClient.Answer;
import io.cairn.engine.client.attempt.CurrentAttempt;
import io.cairn.engine.lease.port.Backend;
import io.cairn.engine.lease.port.Scheduler;
import io.cairn.fsm.lease.LeaseCommands;
import io.cairn.threads.Threads;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** Revokes leases that are being closed, all at once. An interrupt does not stop it, because a cancelled task must release its locks too. */
final class Revocation {
    static final long REMOVAL_POLL_NS = TimeUnit.MILLISECONDS.toNanos(5);
    static final long REMOVAL_WAIT_NS = TimeUnit.SECONDS.toNanos(60);

    private final Backend backend;
    private final MachineClient client;
    private final Scheduler scheduler;
    private boolean wasInterrupted;
    /** Set by any thread that completes a request. Each further request could wait for the client's whole timeout. */
    private volatile boolean isUnreachable;

    private Revocation(final Backend backend) {
        this.backend = backend;
        client = backend.ordered();
        scheduler = backend.scheduler();
    }

    /** Returns once the leases' keys are gone, or the store cannot be reached, which leaves them to expire. Keeps the interrupt status. */
    static void run(final Backend backend, final List<Long> leaseIds) {
        final Revocation revocation = new Revocation(backend);
        try {
            CurrentAttempt.repeatably(() -> {
                revocation.revoke(leaseIds);
                return null;
            });
        } finally {
            Threads.keepInterrupt(revocation.wasInterrupted);
        }
    }

    private void revoke(final List<Long> leaseIds) {
        final Set<Long> left = callForEach(leaseIds, id -> client.commandAsync(LeaseCommands.revoke(id))).keySet();
        final long startNs = scheduler.nanoTime();
        while (!left.isEmpty() && scheduler.nanoTime() - startNs < REMOVAL_WAIT_NS) {
            final Map<Long, Answer> found = callForEach(left, id -> client.queryAsync(Requests.findLease(id)));
            left.removeIf(id -> !found.containsKey(id) || Requests.leaseIn(found.get(id), id) == null);
            if (!left.isEmpty()) {
                scheduler.park(REMOVAL_POLL_NS);
            }
        }
    }

    /** Sends a request for each lease before it waits for any. Returns the answers of those that succeeded. */
    private Map<Long, Answer> callForEach(final Iterable<Long> leaseIds, final Function<Long, CompletableFuture<Answer>> request) {
        final Map<Long, CompletableFuture<Answer>> sent = new TreeMap<>();
        for (final long id : leaseIds) {
            if (!isUnreachable) {
                wasInterrupted |= Thread.interrupted();
                sent.put(id, request.apply(id).handle(this::answerOrNull));
            }
        }
        final Map<Long, Answer> answers = new TreeMap<>();
        sent.forEach((id, future) -> answers.put(id, await(future)));
        answers.values().removeIf(Objects::isNull);
        return answers;
    }

    private Answer answerOrNull(final Answer answer, final Throwable failure) {
        if (Requests.isOutage(failure)) {
            isUnreachable = true;
        }
        return answer;
    }

    /** Returns null if the store cannot be reached. The future never fails. */
    private Answer await(final CompletableFuture<Answer> future) {
        while (true) {
            try {
                if (backend.awaitOnClose(future)) {
                    return client.await(future);
                }
                if (!Thread.interrupted()) {
                    isUnreachable = true;
                    return null;
                }
                wasInterrupted = true;
            } catch (final KeyValueException interrupted) {
                wasInterrupted |= Thread.interrupted();
            }
        }
    }
}
