package io.cairn.bench.cluster;

import io.cairn.bench.process.Threads;
import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.admin.AdminRequest;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.pipeline.report.MemberStatus;
import io.cairn.engine.raft.Role;
import io.cairn.engine.status.EngineCounter;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Measures failover by repeatedly killing, freezing or terminating the leader of a multi-process cluster while a client writes. Records the time
 * until a new leader is elected and the time without acknowledged writes. The old leader is resumed or restarted, and catches up, before the next
 * signal.
 *
 * <p>The client writes in rounds: each store increments its own counter, and the round ends when all are acknowledged. A wrong count fails the run.
 */
public final class LeaderKills {
    private static final long READY_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(60);
    private static final Duration REQUEST_TIMEOUT = Duration.ofMillis(500);
    private static final long POLL_NS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final long STEADY_MS = 1_000;
    private static final long WRITE_PAUSE_MS = 100;
    private static final int KILL_JITTER_MS = 500;
    private static final long LAG_MAX = 1_000;

    private final Plan plan;
    private final Consumer<String> progress;
    private final Random random;
    private volatile boolean isStopping;
    /** Collects the end time of each write round during a failover; null at other times. */
    private volatile Queue<Long> roundEndsNs;
    private volatile long rounds;
    /** Number of stores that write in each round. */
    private volatile int activeStores;
    /** True while a member restarts and catches up. The writer then pauses between rounds. */
    private volatile boolean isThrottled = true;
    private CompletableFuture<Void> writer;

    /** The signal sent to the leader. */
    public enum Signal {
        /** SIGKILL: the leader crashes. */
        KILL,
        /** SIGSTOP: the leader freezes with its ports still open. */
        STOP,
        /** SIGTERM: the leader transfers leadership and shuts down. */
        TERM
    }

    /**
     * The parameters of the benchmark.
     *
     * @param kills how many leaders to kill for each combination of signal and store count.
     * @param stores the numbers of concurrently writing stores to try.
     * @param directory parent of the members' data directories.
     * @param seed random seed for the timing of the kills.
     */
    public record Plan(int members, int kills, List<Signal> signals, List<Integer> stores, Path directory, List<String> arguments, long seed) {
    }

    /** The failovers measured for one combination of signal and store count. */
    public record Series(Signal signal, int stores, List<Kill> kills) {
    }

    /**
     * The timings of one failover.
     *
     * @param electionNs time from the signal until the new leader accepted commands, by the new leader's clock.
     * @param writeGapNs longest gap between two completed write rounds during the failover.
     * @param resumedNs time from the election until the next write round completed.
     */
    public record Kill(long electionNs, long writeGapNs, long resumedNs) {
    }

    /**
     * Creates the benchmark without starting any process.
     *
     * @param progress receives progress messages.
     */
    public LeaderKills(final Plan plan, final Consumer<String> progress) {
        this.plan = plan;
        this.progress = progress;
        random = new Random(plan.seed());
    }

    /**
     * Starts the cluster and runs all failovers.
     *
     * @param results receives the series for each signal and store count as soon as it is complete.
     */
    public void run(final Consumer<Series> results) {
        try (MemberProcesses processes = new MemberProcesses(plan.members(), plan.directory(), plan.arguments(), READY_TIMEOUT_NS);
            CairnClient client = CairnClient.connect(
                new CairnClientContext().cluster(processes.endpoints()).timeout(Duration.ofNanos(READY_TIMEOUT_NS)));
            CairnClient observer = CairnClient.unconnected(new CairnClientContext().cluster(processes.endpoints()).timeout(REQUEST_TIMEOUT))) {
            activeStores = plan.stores().get(0);
            writer = CompletableFuture.runAsync(() -> write(client), task -> Threads.startDaemon("writer", task));
            for (final Signal signal : plan.signals()) {
                for (final int stores : plan.stores()) {
                    activeStores = stores;
                    final List<Kill> kills = new ArrayList<>();
                    for (int i = 0; i < plan.kills(); i++) {
                        progress.accept("SIG" + signal + ", " + stores + " writing: leader " + (i + 1) + " of " + plan.kills());
                        kills.add(killLeader(processes, observer, signal));
                    }
                    results.accept(new Series(signal, stores, kills));
                }
            }
            isStopping = true;
            await("the writer to stop", writer::isDone);
        }
    }

    /** Body of the writer thread. The stores need no cleanup here, because closing the client closes them. */
    private void write(final CairnClient client) {
        final List<KeyValueStore> stores = Stream.generate(client::keyValueStore).limit(Collections.max(plan.stores())).toList();
        final long run = System.currentTimeMillis();
        final List<byte[]> keys = IntStream.range(0, stores.size()).mapToObj(i -> (run + "/" + i).getBytes(StandardCharsets.US_ASCII)).toList();
        final long[] increments = new long[stores.size()];
        while (!isStopping) {
            final List<CompletableFuture<Long>> counts =
                IntStream.range(0, activeStores).mapToObj(i -> stores.get(i).incrementAsync(keys.get(i), 1)).toList();
            for (int i = 0; i < counts.size(); i++) {
                if (counts.get(i).join() != ++increments[i]) {
                    throw new IllegalStateException("a counter is " + counts.get(i).join() + " after " + increments[i] + " increments");
                }
            }
            final Queue<Long> endsNs = roundEndsNs;
            if (endsNs != null) {
                endsNs.add(System.nanoTime());
            }
            rounds = rounds + 1;
            if (isThrottled) {
                Threads.sleep(TimeUnit.MILLISECONDS.toNanos(WRITE_PAUSE_MS));
            }
        }
    }

    private Kill killLeader(final MemberProcesses processes, final CairnClient observer, final Signal signal) {
        awaitSteadyState(processes, observer);
        Threads.sleep(TimeUnit.MILLISECONDS.toNanos(random.nextInt(KILL_JITTER_MS)));
        final MemberProcess leader = processes.members().get(awaitLeader(processes, 0));
        final Queue<Long> endsNs = new ConcurrentLinkedQueue<>();
        roundEndsNs = endsNs;
        final long signalledMs = System.currentTimeMillis();
        final long signalledNs = System.nanoTime();
        switch (signal) {
            case KILL -> leader.kill();
            case STOP -> leader.pause();
            default -> leader.terminate();
        }
        final long electedMs = leaderSinceMs(processes, awaitLeader(processes, signalledMs));
        final long before = rounds;
        await("a write after the election", () -> rounds > before + 1);
        roundEndsNs = null;
        isThrottled = true;
        if (signal == Signal.STOP) {
            leader.resume();
        } else {
            leader.startAndAwait(READY_TIMEOUT_NS);
        }
        return measureFailover(signalledNs, TimeUnit.MILLISECONDS.toNanos(electedMs - signalledMs), endsNs);
    }

    private static Kill measureFailover(final long signalledNs, final long ledNs, final Queue<Long> endsNs) {
        long silentNs = 0;
        long resumedNs = -1;
        long previousNs = signalledNs;
        for (final long endNs : endsNs) {
            silentNs = Math.max(silentNs, endNs - previousNs);
            previousNs = endNs;
            // Allow 1 ms of slack, because the election time is rounded down to a millisecond.
            if (resumedNs < 0 && endNs - signalledNs > ledNs + TimeUnit.MILLISECONDS.toNanos(1)) {
                resumedNs = endNs - signalledNs - ledNs;
            }
        }
        return new Kill(ledNs, silentNs, resumedNs);
    }

    /** Waits for a leader elected at or after {@code notBeforeMs} and returns its id. Reads the counters files, which puts no load on the members. */
    private int awaitLeader(final MemberProcesses processes, final long notBeforeMs) {
        final int[] leader = {-1};
        await("a leader", () -> {
            leader[0] = IntStream.range(0, plan.members()).boxed().max(Comparator.comparingLong(id -> leaderSinceMs(processes, id))).orElseThrow();
            return leaderSinceMs(processes, leader[0]) >= notBeforeMs;
        });
        return leader[0];
    }

    private static long leaderSinceMs(final MemberProcesses processes, final int id) {
        return TimeUnit.NANOSECONDS.toMillis(processes.counter(id, EngineCounter.LEADER_SINCE));
    }

    /** Waits until there is a leader and all members have caught up, then lets the writer run at full speed for a second. */
    private void awaitSteadyState(final MemberProcesses processes, final CairnClient observer) {
        await("all members to be there", () -> {
            long furthest = 0;
            long least = Long.MAX_VALUE;
            boolean hasLeader = false;
            for (int id = 0; id < plan.members(); id++) {
                final MemberStatus status = status(processes, observer, id);
                if (status == null) {
                    return false;
                }
                hasLeader |= status.role() == Role.LEADER;
                furthest = Math.max(furthest, status.appliedIndex());
                least = Math.min(least, status.appliedIndex());
            }
            return hasLeader && furthest - least < LAG_MAX + 10L * activeStores;
        });
        isThrottled = false;
        final long before = rounds;
        Threads.sleep(TimeUnit.MILLISECONDS.toNanos(STEADY_MS));
        await("writes", () -> rounds > before);
    }

    private static MemberStatus status(final MemberProcesses processes, final CairnClient observer, final int id) {
        try {
            return observer.administer(processes.addresses().get(id), AdminRequest.withOperation(AdminRequest.STATUS), REQUEST_TIMEOUT).join()
                .status();
        } catch (final CompletionException ex) {
            return null;
        }
    }

    private void await(final String what, final BooleanSupplier condition) {
        if (!Threads.await(READY_TIMEOUT_NS, POLL_NS, () -> writer.isCompletedExceptionally() || condition.getAsBoolean())) {
            throw new IllegalStateException("timed out waiting for " + what);
        }
        if (writer.isCompletedExceptionally()) {
            throw new IllegalStateException("a write failed: " + writer.handle((none, failure) -> failure.getCause().getMessage()).join());
        }
    }
}
