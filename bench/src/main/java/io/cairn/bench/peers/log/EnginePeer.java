package io.cairn.bench.peers.log;

import io.cairn.bench.embedded.EmbeddedEngine;
import io.cairn.bench.embedded.EmbeddedTarget;
import io.cairn.bench.load.KeyBytes;
import io.cairn.bench.load.LoadOperation;
import io.cairn.bench.load.LoadSession;
import io.cairn.bench.load.Target;
import io.cairn.bench.peers.Peer;
import io.cairn.bench.peers.PeersPlan;
import io.cairn.bench.peers.Turn;
import io.cairn.bench.report.Result;
import org.agrona.CloseHelper;

import java.util.ArrayList;
import java.util.List;

/**
 * Cairn's full engine in the log suite. Each append is a put of the same size, which passes through the client's ring and is logged, applied and
 * acknowledged. A few thousand keys are overwritten repeatedly, so the tree stays small and the log dominates the cost. Not thread-safe.
 */
final class EnginePeer extends Peer {
    private static final int KEY_BYTES = 8;
    private static final int KEYS = 1 << 12;

    private final PeersPlan plan;
    private EmbeddedEngine engine;

    EnginePeer(final PeersPlan plan) {
        super("cairn-engine", () -> "StorageEngine, default profile and threads; a put of " + KEY_BYTES + " + "
            + (plan.recordBytes() - KEY_BYTES) + " bytes, logged, applied and answered; durability=os, forced: group; throughput with "
            + plan.inFlight() + " in flight");
        this.plan = plan;
    }

    @Override
    public void open(final Turn turn) {
        engine = EmbeddedEngine.open(turn.directory(), turn.cairnSettings());
    }

    @Override
    public List<Result> measure(final Turn turn) throws Exception {
        try (EmbeddedTarget puts = engine.newTarget(new KeyBytes(KEY_BYTES, plan.recordBytes() - KEY_BYTES), KEYS, 1)) {
            final Target few = new FewKeys(puts);
            final LoadSession session = turn.session(few, engine.inFlightMax());
            final List<Result> results = new ArrayList<>();
            results.add(turn.closedLoop(session, LogPeer.APPEND, LoadOperation.PUT, 1));
            results.add(turn.openLoop(session, LogPeer.APPEND, LoadOperation.PUT));
            if (!turn.isSynced()) {
                results.add(turn.throughput(LogPeer.APPEND, new Stream(few, Math.min(plan.inFlight(), engine.inFlightMax()))));
            }
            return results;
        }
    }

    /** Maps every key number into a small key range. */
    private record FewKeys(Target target) implements Target {
        @Override
        public int submit(final int operation, final int key, final int slot) {
            return target.submit(operation, key & KEYS - 1, slot);
        }

        @Override
        public int poll(final Completions completions, final int limit) {
            return target.poll(completions, limit);
        }
    }

    /** Sends puts for the throughput phase, keeping a window of them in flight across bursts. */
    private static final class Stream implements Turn.Burst, Target.Completions {
        private static final long ANSWER_TIMEOUT_NS = 60_000_000_000L;

        private final Target target;
        private final int[] free;
        private int freeCount;
        private int key;

        Stream(final Target target, final int window) {
            this.target = target;
            free = new int[window];
            for (int slot = 0; slot < window; slot++) {
                free[freeCount++] = slot;
            }
        }

        @Override
        public void run(final int operations) {
            int left = operations;
            while (left > 0) {
                if (freeCount > 0 && target.submit(LoadOperation.PUT, key, free[freeCount - 1]) == Target.ACCEPTED) {
                    freeCount--;
                    key++;
                    left--;
                } else {
                    awaitAnswers();
                }
            }
        }

        private void awaitAnswers() {
            if (target.poll(this, free.length) == 0) {
                final long deadlineNs = System.nanoTime() + ANSWER_TIMEOUT_NS;
                while (target.poll(this, free.length) == 0) {
                    if (System.nanoTime() - deadlineNs > 0) {
                        throw new IllegalStateException("the engine has not answered for a minute");
                    }
                    Thread.onSpinWait();
                }
            }
        }

        @Override
        public void onCompletion(final int slot, final int status) {
            if (status != Target.OK) {
                throw new IllegalStateException("a put failed");
            }
            free[freeCount++] = slot;
        }

        @Override
        public void drain() {
            while (freeCount < free.length) {
                awaitAnswers();
            }
        }
    }

    @Override
    public void close() {
        CloseHelper.close(engine);
        engine = null;
    }
}
