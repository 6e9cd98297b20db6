package io.cairn.engine.sim;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.pipeline.local.LocalWrite;
import io.cairn.fsm.KeyValueCommands;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;

import static io.cairn.fsm.KeyValueCommands.NO_EXPIRY;

/**
 * Has {@link Mirror}s resume across crashes and power losses of a single node that acknowledges writes before their fsync. It runs a new node,
 * because the other checkers require that no committed entry is ever undone. Single-threaded.
 */
final class PowerLossScenario {
    private static final int ROUNDS = 6;
    private static final int BURSTS = 4;
    private static final int BURST_PUTS_MAX = 12;
    private static final int MIRRORS = 3;
    private static final int KEYS = 200;
    private static final int VALUE_BYTES = 300;
    private static final long STEP_NS = 20_000;
    private static final long PROGRESS_MAX_NS = 10_000 * Timeline.MS;

    private final SplittableRandom random;
    private final SimulatedMember node;
    private final List<Mirror> mirrors = new ArrayList<>();
    private final UnsafeBuffer command = new UnsafeBuffer(new byte[2 * VALUE_BYTES + KeyValueCommands.OVERHEAD_BYTES]);
    private long nowNs;

    PowerLossScenario(final FaultMix outer, final long seed, final Coverage coverage) {
        random = new SplittableRandom(seed);
        final FaultMix mix = outer.losingWrites(random.nextBoolean() ? "os" : "interval");
        final Coverage uncounted = new Coverage();
        final SimulatedNetwork network = new SimulatedNetwork(1, mix, random, () -> nowNs, uncounted, message -> true);
        node = new SimulatedMember(0, mix, random, network, () -> nowNs, uncounted, new KeyValueUnderTest(mix.variant()));
        node.storage().mayBeDamaged(true);
        for (int i = 0; i < MIRRORS; i++) {
            mirrors.add(new Mirror(List.of(node), random.split(), 1, coverage));
        }
    }

    static boolean isPartOf(final FaultMix mix) {
        return mix.variant().isSingleNode() && !mix.variant().hasVolume() && !mix.variant().isUpgrade();
    }

    void check() {
        for (int round = 0; round < ROUNDS; round++) {
            start();
            final CallerWrites writes = new CallerWrites(node.engine(), new Coverage());
            for (int burst = 0; burst < BURSTS; burst++) {
                for (int left = random.nextInt(BURST_PUTS_MAX); left > 0; left--) {
                    put(writes);
                }
                // The later mirrors follow less often, so that new entries take their index first, and several restarts pass.
                for (int i = 0; i < MIRRORS; i++) {
                    if (random.nextInt(1 + i * i) == 0) {
                        mirrors.get(i).follow(node);
                    }
                }
            }
            node.crashNow(random.nextInt(4) > 0);
        }
        start();
        mirrors.forEach(mirror -> mirror.follow(node));
        node.abandon();
    }

    private void start() {
        node.launch();
        final long lastIndex = EngineAccess.log(node.engine()).recovery().lastIndex();
        mirrors.forEach(mirror -> mirror.onRecovered(lastIndex));
        runUntil(() -> node.engine().isLeader() && node.engine().appliedIndex() > lastIndex);
    }

    private void put(final CallerWrites writes) {
        final UnsafeBuffer key = bytes("key" + random.nextInt(KEYS));
        final UnsafeBuffer value = bytes(random.nextLong() + "x".repeat(random.nextInt(VALUE_BYTES)));
        final int length = new KeyValueCommands().encodePut(command, 0, 0, key, 0, key.capacity(), value, 0, value.capacity(), NO_EXPIRY);
        final LocalWrite write = writes.write(command, length);
        runUntil(() -> writes.isDone(write));
    }

    private static UnsafeBuffer bytes(final String text) {
        return new UnsafeBuffer(Rows.bytes(text));
    }

    private void runUntil(final BooleanSupplier condition) {
        final long startNs = nowNs;
        do {
            nowNs += STEP_NS;
            if (nowNs - startNs > PROGRESS_MAX_NS) {
                throw new AssertionError("no progress after a power loss: " + SimulatedMember.describe(List.of(node)));
            }
            node.doWork();
        } while (!condition.getAsBoolean() || random.nextInt(4) > 0);
    }
}
