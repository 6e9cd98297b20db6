package io.cairn.bench.cli;

import io.cairn.bench.cluster.MemberProcesses;
import io.cairn.bench.load.LatencyRecorder;
import io.cairn.bench.load.WatchedCalls;
import io.cairn.bench.pause.CallSample;
import io.cairn.bench.process.Threads;
import io.cairn.bench.report.Latency;
import io.cairn.bench.report.Result;
import io.cairn.engine.Backup;
import io.cairn.engine.CairnClient;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.status.EngineCounter;
import org.HdrHistogram.Histogram;
import org.agrona.collections.MutableLong;

import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * One run of {@code cluster --bulk} on a new cluster: the latency of a put, and the rates of replication, backup and snapshot transfer. The last two
 * copy what replication has written, so they take about as long as it did on any path. Not thread-safe.
 */
final class BulkMeasurement {
    private static final int VALUE_BYTES = 32 << 10;
    private static final int IN_FLIGHT_MIN = 8;
    private static final int IN_FLIGHT_MAX = 256;
    private static final long POLL_NS = TimeUnit.MILLISECONDS.toNanos(20);
    /** A member updates its counters file this often. */
    private static final long COUNTER_AGE_NS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final int COMPACTIONS_MAX = 8;

    private final MemberProcesses processes;
    private final CairnClient client;
    private final KeyValueStore store;
    private final JoinMembers members;
    private final ClusterOptions cluster;
    private final SplittableRandom random;
    private final ArrayDeque<CompletableFuture<Long>> inFlight = new ArrayDeque<>();
    private long elections;

    BulkMeasurement(final MemberProcesses processes, final CairnClient client, final ClusterOptions cluster) {
        this.processes = processes;
        this.client = client;
        this.cluster = cluster;
        store = client.keyValueStore();
        members = new JoinMembers(processes, client, () -> Threads.sleep(POLL_NS));
        random = new SplittableRandom(cluster.seed);
    }

    List<Result> run(final Path backupDirectory, final long warmUpNs, final long durationNs, final Consumer<String> onStep) {
        onStep.accept("replication");
        put(0);
        final long term = members.status(members.leader()).term();
        final Result replication = replicate(warmUpNs, durationNs);
        if (members.digests(members.leader()).stream().distinct().count() > 1) {
            throw new BenchException("the members' digests differ: run again with --data-dir to keep their data");
        }
        onStep.accept("put");
        final Result put = put(durationNs);
        onStep.accept("backup");
        final long startNs = System.nanoTime();
        final Result backup = rate("backup", 1, new Backup(backupDirectory).take(client).copiedBytes(), startNs);
        onStep.accept("starting an empty member");
        final int joining = members.startEmpty();
        onStep.accept("compaction");
        final int leader = compactLeader();
        onStep.accept("snapshot transfer");
        final Result transfer = transfer(leader, joining);
        elections = members.term() - term;
        return List.of(put, replication, transfer, backup);
    }

    /** Returns by how many terms the cluster advanced during the run. */
    long elections() {
        return elections;
    }

    private Result put(final long durationNs) {
        final Histogram latencies = LatencyRecorder.newHistogram();
        try (WatchedCalls calls = new WatchedCalls(new CallSample(1))) {
            final long startNs = System.nanoTime();
            do {
                final byte[] key = noise(cluster.keyBytes);
                final byte[] value = noise(cluster.valueBytes);
                final long sentNs = System.nanoTime();
                store.put(key, value);
                final long latencyNs = System.nanoTime() - sentNs;
                latencies.recordValue(latencyNs);
                calls.record(sentNs, latencyNs);
            } while (System.nanoTime() - startNs < durationNs);
            final long count = latencies.getTotalCount();
            return calls.finish(new Result("put", "closed", null, count * 1e9 / (System.nanoTime() - startNs), count,
                Latency.fromHistogram(latencies), null, Map.of("inFlight", 1L)));
        }
    }

    private Result replicate(final long warmUpNs, final long durationNs) {
        final long loadStartNs = System.nanoTime();
        final long warmUpPuts = load(loadStartNs, 0, warmUpNs);
        final long startNs = System.nanoTime();
        final long puts = load(loadStartNs, warmUpPuts, durationNs);
        final Result result = rate("replication", puts, puts * VALUE_BYTES, startNs);
        drain();
        return result;
    }

    /** Keeps about a second of puts in flight, which fills a fast path and drains soon on a slow one. Returns how many were acknowledged. */
    private long load(final long loadStartNs, final long earlierPuts, final long durationNs) {
        final long startNs = System.nanoTime();
        long puts = 0;
        do {
            final double perSecond = (earlierPuts + puts) * 1e9 / Math.max(1, System.nanoTime() - loadStartNs);
            final boolean isWindowFull = inFlight.size() >= Math.min(IN_FLIGHT_MAX, IN_FLIGHT_MIN + perSecond);
            if (isWindowFull || hasReply()) {
                inFlight.remove().join();
                puts++;
            } else {
                sendPut();
            }
        } while (puts == 0 || hasReply() || System.nanoTime() - startNs < durationNs);
        return puts;
    }

    private boolean hasReply() {
        return !inFlight.isEmpty() && inFlight.peek().isDone();
    }

    private void sendPut() {
        inFlight.add(store.putAsync(noise(cluster.keyBytes), noise(VALUE_BYTES)));
    }

    private void drain() {
        inFlight.forEach(CompletableFuture::join);
        inFlight.clear();
    }

    /** Compacts the leader's log, and returns the leader. Only whole segments are deleted, so a short run may have to write more. */
    private int compactLeader() {
        for (int round = 0; round < COMPACTIONS_MAX; round++) {
            final int leader = members.leader();
            if (members.compact(leader)) {
                return leader;
            }
            for (int batch = 0; batch < 4 << round; batch++) {
                IntStream.range(0, IN_FLIGHT_MIN).forEach(put -> sendPut());
                drain();
            }
        }
        throw new BenchException("the leader keeps its whole log, so it would send no snapshot: do not set the log.trailing keys");
    }

    /** Times a transfer from the last moment at which the leader had sent nothing until the new member has installed the snapshot. */
    private Result transfer(final int leader, final int joining) {
        final long term = members.status(leader).term();
        final long sentBefore = processes.counter(leader, EngineCounter.SNAPSHOT_SENT_BYTES);
        final MutableLong startNs = new MutableLong(System.nanoTime());
        final JoinMembers timed = new JoinMembers(processes, client, () -> {
            if (processes.counter(leader, EngineCounter.SNAPSHOT_SENT_BYTES) == sentBefore) {
                startNs.set(Math.max(startNs.get(), System.nanoTime() - COUNTER_AGE_NS));
            }
            Threads.sleep(POLL_NS);
        });
        timed.add(leader, joining);
        timed.runUntil("member " + joining + " to install a snapshot", () -> {
            members.process(joining).requireAlive();
            if (processes.counter(leader, EngineCounter.TERM) > term) {
                throw new BenchException("an election interrupted the snapshot transfer: use an idle machine, or raise cluster.election.timeout.*");
            }
            return processes.counter(joining, EngineCounter.SNAPSHOTS_INSTALLED) > 0;
        });
        return rate("snapshot transfer", 1, processes.counter(joining, EngineCounter.SNAPSHOT_RECEIVED_BYTES), startNs.get());
    }

    private static Result rate(final String operation, final long count, final long bytes, final long startNs) {
        return new Result(operation, "", null, bytes * 1e9 / (System.nanoTime() - startNs), count, null, null,
            Map.of(Result.RATE_UNIT, Result.BYTES, "bytes", bytes));
    }

    private byte[] noise(final long length) {
        final byte[] bytes = new byte[(int) length];
        random.nextBytes(bytes);
        return bytes;
    }
}
