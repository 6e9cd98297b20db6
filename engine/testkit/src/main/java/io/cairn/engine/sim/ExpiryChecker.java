package io.cairn.engine.sim;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.pipeline.local.LocalWrite;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Limits;

import java.time.Duration;

/**
 * Checks that key expiry keeps up on a healed cluster. The backlog of expired keys must stay bounded even if each batch adds more keys than one entry
 * can expire. An idle leader must remove a burst of expired keys without waiting for its periodic ticks. A single node gets the batches on the
 * caller's thread. Single-threaded.
 */
final class ExpiryChecker {
    private static final long MS = 1_000_000L;
    private static final int BATCH_KEYS = 2 * Limits.EXPIRIES_PER_ENTRY_MAX;
    private static final int BATCHES = 16;
    /** The largest allowed backlog: half of what would accumulate if only the batches' own log entries removed expired keys. */
    private static final int BACKLOG_MAX = BATCHES * BATCH_KEYS / 4;
    /** The deadline for removing a burst of expired keys. Periodic ticks alone, which are at least 50 ms apart, would miss it. */
    private static final long DRAIN_MAX_NS = BATCHES * 100 * MS;
    private static final long ANSWER_MAX_NS = 5_000 * MS;

    private final SimulatedMember leader;
    private final StorageEngine engine;
    private final FeatureScenario.Host host;
    private final long term;
    /** Null if the batches go through the rings. */
    private final CallerWrites callerWrites;
    private int status;

    ExpiryChecker(final SimulatedMember leader, final CallerWrites callerWrites, final FeatureScenario.Host host) {
        this.callerWrites = callerWrites;
        this.leader = leader;
        this.host = host;
        engine = leader.engine();
        term = EngineAccess.log(engine).lastTerm();
    }

    /** Returns a batch that writes more expiring keys than one log entry can remove. */
    static WriteBatch batch(final String prefix, final long ttlMs) {
        final WriteBatch batch = new WriteBatch();
        for (int i = 0; i < BATCH_KEYS; i++) {
            batch.put(0, Rows.bytes(i == BATCH_KEYS - 1 ? prefix : prefix + "." + i), Rows.bytes("1"), Duration.ofMillis(ttlMs));
        }
        return batch;
    }

    /** Runs the check. Returns false if it was inconclusive, for example because the leader changed. */
    boolean check() {
        final long startNs = host.simulatedNs();
        try (AsyncKeyValue client = engine.newClient()) {
            if (!writeBatches(client, startNs)) {
                return false;
            }
            if (storedCount() > BACKLOG_MAX) {
                throw new AssertionError("expiry does not keep up: " + storedCount() + " expired keys are stored after " + BATCHES + " batches");
            }
            final long dueNs = host.simulatedNs() + (host.simulatedNs() - startNs);
            return writeBatches(client, dueNs) && awaitRemoval(Math.max(dueNs, host.simulatedNs()));
        }
    }

    private boolean writeBatches(final AsyncKeyValue client, final long dueNs) {
        for (int i = 0; i < BATCHES; i++) {
            final WriteBatch batch = batch("x" + i, Math.max(1, (dueNs - host.simulatedNs()) / MS));
            status = ReplyStatus.UNKNOWN;
            final long deadlineNs = host.simulatedNs() + ANSWER_MAX_NS;
            if (callerWrites == null) {
                send(client, batch, deadlineNs);
            } else {
                writeOnOwnThread(batch, deadlineNs);
            }
            if (status == ApplyStatus.STATE_FULL) {
                throw new AssertionError("expiry does not keep up: the state is full with " + storedCount() + " expiring keys");
            }
            if (status != ApplyStatus.OK) {
                return false;
            }
        }
        return true;
    }

    private void send(final AsyncKeyValue client, final WriteBatch batch, final long deadlineNs) {
        client.command(batch.buffer(), 0, batch.lengthBytes());
        while (client.inFlight() > 0 && host.simulatedNs() < deadlineNs && advance()) {
            client.poll((correlationId, answer, index, buffer, offset, length) -> status = answer, 1);
            host.onWork(leader.id());
        }
    }

    private void writeOnOwnThread(final WriteBatch batch, final long deadlineNs) {
        final LocalWrite write = callerWrites.write(batch.buffer(), batch.lengthBytes());
        host.onWork(leader.id());
        while (write != null && host.simulatedNs() < deadlineNs && advance()) {
            if (callerWrites.isDone(write)) {
                status = write.status();
                return;
            }
        }
    }

    private boolean awaitRemoval(final long dueNs) {
        for (long atNs = dueNs; storedCount() > 0; atNs += 50 * MS) {
            if (atNs > dueNs + DRAIN_MAX_NS) {
                throw new AssertionError("expiry does not keep up: " + storedCount() + " keys are stored " + DRAIN_MAX_NS / MS + " ms after expiry");
            }
            while (host.simulatedNs() < atNs) {
                if (!advance()) {
                    return false;
                }
            }
        }
        return true;
    }

    private boolean advance() {
        host.advance();
        return leader.engine() == engine && engine.isLeader() && EngineAccess.log(engine).lastTerm() == term;
    }

    private int storedCount() {
        return Rows.copyOf(engine).table(0).subMap("x", "y").size();
    }
}
