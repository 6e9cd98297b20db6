package io.cairn.bench.election;

import io.cairn.bench.cluster.MemberAddresses;
import io.cairn.bench.process.Threads;
import io.cairn.engine.ClusterContext;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import org.agrona.CloseHelper;

import java.nio.file.Path;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;

/**
 * Runs the election experiment on five real engines with real files. The calling thread drives all of them, so OS scheduling adds no delay beyond the
 * simulated message delays.
 *
 * <p>A crash is simulated by isolating the leader and no longer driving it, which its peers cannot distinguish from a real crash. After the trial,
 * the old leader resumes and catches up.
 */
public final class EngineElections implements AutoCloseable {
    private static final int MEMBERS = DelayedNetwork.MEMBERS;
    private static final int PORT = 20_000;
    private static final int STABLE_HEARTBEATS = 2;
    private static final long TIMEOUT_NS = TimeUnit.SECONDS.toNanos(60);
    private static final long PARK_NS = 50_000;
    private static final Delays NONE = new Delays(0, 0);

    private final TimeoutRange range;
    private final boolean isPreVote;
    private final Delays delays;
    private final long limitNs;
    private final Random random;
    private final DelayedNetwork network;
    private final StorageEngine[] engines = new StorageEngine[MEMBERS];
    private SteadyWriter writer;
    private int dead = -1;

    /**
     * Starts the five members.
     *
     * @param directory parent of the members' data directories.
     * @param limitNs the time limit of a trial.
     */
    public EngineElections(
        final Path directory, final TimeoutRange range, final boolean isPreVote, final Delays delays, final long limitNs, final long seed) {
        this.range = range;
        this.isPreVote = isPreVote;
        this.delays = delays;
        this.limitNs = limitNs;
        random = new Random(seed);
        network = new DelayedNetwork(random.nextLong());
        try {
            for (int id = 0; id < MEMBERS; id++) {
                engines[id] = StorageEngine.launch(context(directory.resolve("member-" + id), id));
            }
            writer = new SteadyWriter(engines);
        } catch (final RuntimeException ex) {
            CloseHelper.quietClose(this);
            throw ex;
        }
    }

    private EngineContext context(final Path directory, final int id) {
        final ClusterContext cluster = new ClusterContext().transport(clusterId -> network.join(id, clusterId), random.nextLong());
        return new EngineContext()
            .dataDirectory(directory)
            .cluster(MemberAddresses.startingAt(PORT, MEMBERS).configure(cluster, id))
            .profile("small")
            .set("threading.mode", "invoker")
            .set("wal.segment.size", "1m")
            .set("wal.record.max", "4k")
            .set("state.memory.max", "32m")
            .set("snapshot.trigger.bytes", "0")
            .set("snapshot.trigger.ratio", "0")
            .set("log.trailing.entries", "1000000")
            .set("cluster.election.timeout.min", range.minNs() + "ns")
            .set("cluster.election.timeout.max", range.maxNs() + "ns")
            .set("cluster.heartbeat", range.heartbeatNs() + "ns")
            .set("cluster.prevote", Boolean.toString(isPreVote));
    }

    /**
     * Crashes one leader per trial and returns the times until a new leader was known and until a write was acknowledged.
     *
     * @param trials the number of trials, at least 1.
     * @param progress receives the number of finished trials.
     */
    public ElectionSeries run(final int trials, final IntConsumer progress) {
        final long[] leaderlessNs = new long[trials];
        final long[] silentNs = new long[trials];
        for (int i = 0; i < trials; i++) {
            progress.accept(i);
            final long killedNs = kill(awaitHeartbeat());
            await(limitNs + killedNs - System.nanoTime(), () -> network.establishedLeader() >= 0);
            leaderlessNs[i] = Math.min(limitNs, System.nanoTime() - killedNs);
            final long before = writer.acknowledged();
            final boolean isWritten = writer.acknowledgedNs() - killedNs > 0 ||
                await(limitNs + killedNs - System.nanoTime(), () -> writer.acknowledged() > before);
            silentNs[i] = isWritten ? writer.acknowledgedNs() - killedNs : limitNs;
            restart();
        }
        return new ElectionSeries(range, isPreVote, true, new Distribution(leaderlessNs, limitNs), new Distribution(silentNs, limitNs));
    }

    /** Runs one duty cycle of every live engine and of the writer. */
    private void drive(final boolean isWriting) {
        int work = 0;
        for (int id = 0; id < MEMBERS; id++) {
            work += id == dead ? 0 : engines[id].doWork();
        }
        work += writer.doWork(isWriting);
        if (work == 0) {
            LockSupport.parkNanos(PARK_NS);
        }
    }

    private boolean await(final long patienceNs, final BooleanSupplier condition) {
        return Threads.await(patienceNs, () -> drive(true), condition);
    }

    private void require(final String what, final BooleanSupplier condition) {
        if (!await(TIMEOUT_NS, condition)) {
            throw new IllegalStateException("timeouts of " + range.label() + " ms: timed out waiting for " + what +
                "; is the machine too busy for them? --timeouts chooses others");
        }
    }

    private int leader() {
        for (int id = 0; id < MEMBERS; id++) {
            if (id != dead && engines[id].isLeader()) {
                return id;
            }
        }
        return -1;
    }

    /** Returns true if there is a leader and every member has appended and committed the leader's entire log. */
    private boolean isStable() {
        final int leader = leader();
        if (leader < 0) {
            return false;
        }
        final long last = engines[leader].appendedIndex();
        for (final StorageEngine engine : engines) {
            if (engine.appendedIndex() != last || engine.committedIndex() != last) {
                return false;
            }
        }
        return true;
    }

    /** Pauses writes, waits until a stable leader has just sent a heartbeat to all followers, and returns that leader's id. */
    private int awaitHeartbeat() {
        final long deadlineNs = System.nanoTime() + TIMEOUT_NS;
        while (true) {
            network.delay(NONE);
            require("a leader and a write", () -> leader() >= 0 && writer.acknowledgedNs() != 0);
            while (!(writer.isIdle() && isStable())) {
                drive(false);
                if (System.nanoTime() - deadlineNs > 0) {
                    throw new IllegalStateException("timeouts of " + range.label() + " ms: no leader stays; is the machine too busy for them?");
                }
            }
            network.delay(delays);
            final int leader = leader();
            for (int beat = 0; leader() == leader && beat < STABLE_HEARTBEATS; beat++) {
                network.watch(leader);
                while (leader() == leader && Long.bitCount(network.appendSentMask()) < MEMBERS - 1) {
                    drive(false);
                }
            }
            if (leader() == leader) {
                return leader;
            }
        }
    }

    /**
     * Makes the leader send a few last entries, so that each follower ends up with a different log length, and then isolates it. Returns the nominal
     * crash time, a random moment within the heartbeat interval.
     */
    private long kill(final int leader) {
        final long heartbeatNs = System.nanoTime();
        final long last = engines[leader].appendedIndex();
        long reaches = last;
        for (int id = 0; id < MEMBERS; id++) {
            if (id != leader) {
                network.limitDelivery(id, reaches++);
            }
        }
        network.watch(leader);
        writer.write(leader, MEMBERS - 1);
        while (!network.hasSentToAll(last + MEMBERS - 1)) {
            engines[leader].doWork();
            if (System.nanoTime() - heartbeatNs > TIMEOUT_NS) {
                throw new IllegalStateException("the leader does not send what it logs");
            }
        }
        dead = leader;
        network.isolate(leader);
        network.clearDeliveryLimits();
        writer.markCrashed(leader);
        return heartbeatNs + (long) (random.nextDouble() * range.heartbeatNs());
    }

    private void restart() {
        network.delay(NONE);
        network.isolate(-1);
        writer.markCrashed(-1);
        dead = -1;
        final long before = writer.acknowledged();
        require("a write after the trial", () -> writer.acknowledged() > before);
    }

    @Override
    public void close() {
        CloseHelper.quietClose(writer);
        CloseHelper.closeAll(engines);
    }
}
