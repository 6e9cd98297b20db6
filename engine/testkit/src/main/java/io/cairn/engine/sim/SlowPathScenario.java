package io.cairn.engine.sim;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.cluster.membership.MemberChange;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.ArrayList;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/**
 * Checks that a slow path makes bulk work slower and does nothing else. It runs a new cluster with the default timeouts, whose only faults are the
 * bandwidth, the latency and retransmissions, so that nothing else can explain an election or a delay.
 * <ul>
 * <li>There is no election and no put fails, even if one entry takes several election timeouts.</li>
 * <li>Beside a client that loads at full speed, another's puts wait only for a bounded number of bytes.</li>
 * <li>An empty member joins with one transfer, although it then needs more than a minute to catch up.</li>
 * </ul>
 * Single-threaded.
 *
 * <p>Two to five members run on links of 64 to 256 KiB/s, with a round trip of 2 to 50 ms. The load must get at least half of the bandwidth. The
 * {@link Defect}s {@code let-heartbeats-wait-behind-entries}, {@code log-commands-without-a-bound} and
 * {@code keep-the-log-for-a-minute-after-a-transfer} show that each of the three checks can fail.
 */
final class SlowPathScenario {
    private static final long SECOND_NS = 1_000 * Timeline.MS;
    private static final long PROGRESS_MAX_NS = 60 * SECOND_NS;
    private static final long LOAD_NS = 6 * SECOND_NS;
    private static final long CATCH_UP_NS = 65 * SECOND_NS;
    /** Each member has about one step in this time. The timeouts are long enough for that, and ordinary steps would be costly. */
    private static final long STEP_NS = 600_000;
    private static final int LARGE_BYTES = 200 << 10;
    private static final int STATE_BYTES = 256 << 10;
    private static final int BULK_BYTES = 2 << 20;
    /** What a leader leaves uncommitted for one round after an unexplained wait of 300 ms, which retransmissions can cause. */
    private static final int QUEUED_BYTES_MAX = 384 << 10;
    private static final long FAST_BYTES_PER_SECOND = 64 << 20;
    private static final long CATCH_UP_BYTES_PER_SECOND = 16 << 10;
    private static final Map<String, String> SETTINGS = Map.of(
        "cluster.heartbeat", "50ms", "wal.record.max", "204k", "wal.segment.size", "512k", "ingress.ring.size", "4m", "reply.ring.size", "2m",
        "client.inflight.max", "512", "state.page.size", "4k", "state.memory.max", "64m", "log.tick.interval", "1s");

    private final SimulatedCluster.Shared shared;
    private final SimulatedCluster cluster;
    private final ClusterOperator operator;
    private final Timeline timeline;
    private final SplittableRandom random;
    private final FaultMix mix;
    private final int valueBytes;
    private final UnsafeBuffer value = new UnsafeBuffer(new byte[LARGE_BYTES]);
    private StorageEngine leader;
    private int leaderId;
    private long termCount;
    private AsyncKeyValue loader;
    private AsyncKeyValue bystander;
    private int loadedCount;

    /** The members of {@code outer} must be closed. They are replaced. */
    SlowPathScenario(final SimulatedCluster.Shared outer, final long seed, final FeatureScenario.Host host) {
        final RandomStreams streams = new RandomStreams(seed, Reduction.NONE);
        random = streams.current().split();
        timeline = outer.timeline();
        mix = FaultMix.drawSlowPath(random);
        valueBytes = (4 << 10) + random.nextInt(28 << 10);
        random.nextBytes(value.byteArray());
        final FeatureScenario features = new FeatureScenario(outer.members(), mix, true, random.split(), outer.coverage(), host);
        shared = new SimulatedCluster.Shared(
            timeline, streams, outer.coverage(), new KeyValueUnderTest(mix.variant(), SETTINGS), features, outer.members(), new ArrayList<>());
        cluster = new SimulatedCluster(shared, mix, Reduction.NONE);
        operator = new ClusterOperator(cluster, shared.members(), timeline);
    }

    void check() {
        timeline.event("a new cluster starts on a slow path, with values of " + valueBytes + " bytes: " + mix);
        require(operator.await(this::isFounded, PROGRESS_MAX_NS), "the cluster does not start");
        leader = operator.leader().engine();
        leaderId = operator.leader().id();
        termCount = cluster.invariants.hardStateChecker().termCount();
        loader = leader.newClient();
        bystander = leader.newClient();
        put(loader, 0, LARGE_BYTES);
        await("a large put", () -> loader.inFlight() == 0);
        loadBesideAnotherClient();
        join(mix.members());
        loader.close();
        bystander.close();

        cluster.heal();
        final FinalChecks checks = new FinalChecks(shared, cluster);
        require(checks.runUntilSettled() && checks.verify(), "the cluster needs an operator");
        checks.closeAll();
        shared.coverage().add(Coverage.Event.SLOW_PATH_CHECKED);
    }

    private boolean isFounded() {
        return operator.isStable() && shared.members().stream().limit(mix.members()).allMatch(ClusterOperator::isReady);
    }

    private void loadBesideAnotherClient() {
        final long delayMaxNs = SECOND_NS + QUEUED_BYTES_MAX * SECOND_NS / mix.variant().bandwidth();
        final long startNs = timeline.nowNs();
        while (timeline.nowNs() - startNs < LOAD_NS) {
            fillWindow();
            final long sentNs = timeline.nowNs();
            // The longer put must wait for its turn, and the shorter one only for the entries before it.
            put(bystander, -1, random.nextBoolean() ? 100 : 6_000);
            await("a put beside a load", () -> bystander.inFlight() == 0);
            final long delayNs = timeline.nowNs() - sentNs;
            require(delayNs <= delayMaxNs, "a load delays another client's put by " + delayNs / Timeline.MS + " ms");
        }
        final long bytesPerSecond = (loadedCount - loader.inFlight()) * SECOND_NS * valueBytes / (timeline.nowNs() - startNs);
        require(bytesPerSecond >= mix.variant().bandwidth() / 2, "a load gets only " + bytesPerSecond + " bytes a second");
        for (int id = 0; id < mix.members(); id++) {
            cluster.network.setBandwidth(id, FAST_BYTES_PER_SECOND);
        }
        await("the load", () -> loader.inFlight() == 0);
    }

    /** The voters' links are fast by now, so they leave the new member far behind during its transfer. */
    private void join(final int id) {
        final StorageEngine learner = shared.members().get(id).engine();
        final CompletableFuture<?> snapshot = leader.takeSnapshot();
        await("the compaction of the log", () -> snapshot.isDone() && leader.firstIndex() > 1 && operator.isStable());
        require(operator.requestChange(MemberChange.ADD_LEARNER, id, false), "a learner is refused");
        await("the start of a transfer", () -> EngineAccess.isReceivingSnapshot(learner));
        fillWindow();
        await("a load during a transfer", () -> loader.inFlight() == 0);
        leader.takeSnapshot();
        await("a transfer", () -> learner.appliedIndex() > 0);

        cluster.network.setBandwidth(id, CATCH_UP_BYTES_PER_SECOND);
        final long endNs = timeline.nowNs() + CATCH_UP_NS;
        while (timeline.nowNs() < endNs) {
            step();
            require(leader.firstIndex() <= Math.max(learner.appliedIndex(), learner.appendedIndex()) + 1,
                "the leader deletes entries that an advancing member needs");
        }
        cluster.network.setBandwidth(id, FAST_BYTES_PER_SECOND);
    }

    private void fillWindow() {
        while (loader.inFlight() < BULK_BYTES / valueBytes) {
            put(loader, loadedCount++ % (STATE_BYTES / valueBytes), valueBytes);
        }
    }

    private void put(final AsyncKeyValue client, final int number, final int length) {
        final UnsafeBuffer key = new UnsafeBuffer(Rows.bytes("p" + number));
        requireAccepted(client.put(AsyncKeyValue.DEFAULT_TABLE, key, 0, key.capacity(), value, 0, length));
    }

    private void await(final String what, final BooleanSupplier condition) {
        final long endNs = timeline.nowNs() + PROGRESS_MAX_NS;
        while (!condition.getAsBoolean() && timeline.nowNs() < endNs) {
            step();
        }
        require(condition.getAsBoolean(), "the wait for " + what + " does not end");
    }

    private void step() {
        timeline.skip(STEP_NS);
        for (int i = 0; i < shared.members().size(); i++) {
            cluster.step();
        }
        require(leader.isLeader() && cluster.invariants.hardStateChecker().termCount() == termCount, "the leader is lost");
        poll(loader);
        poll(bystander);
    }

    private void poll(final AsyncKeyValue client) {
        if (client.inFlight() > 0) {
            client.poll((correlationId, status, index, buffer, offset, length) -> requireAccepted(status), client.inFlight());
            // A poll runs the leader's duty cycle.
            cluster.onWork(leaderId);
        }
    }

    private void requireAccepted(final long status) {
        if (status < 0) {
            require(false, "a put fails with " + ReplyStatus.name((int)status));
        }
    }

    private void require(final boolean condition, final String otherwise) {
        if (!condition) {
            throw new AssertionError("on a slow path, " + otherwise + "; " + SimulatedMember.describe(shared.members()));
        }
    }
}
