package io.cairn.bench.torture;

import io.cairn.bench.cluster.MemberProcess;
import io.cairn.bench.process.Threads;
import io.cairn.bench.report.Figures;
import io.cairn.bench.report.Json;
import io.cairn.engine.CairnClient;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.history.LinearizabilityChecker;
import io.cairn.engine.history.Operation;
import io.cairn.engine.history.Operation.Kind;
import io.cairn.engine.history.Operation.Outcome;
import io.cairn.engine.history.Verdict;
import io.cairn.engine.net.tls.TlsRole;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Injects faults into a cluster of real processes under load, and then verifies the outcome. Every acknowledged write must be applied exactly once,
 * the history must be linearizable, and the members must be alive, have equal digests and shut down cleanly. A writer, a reader and a watch live
 * through the whole run: they must make progress whenever a majority is healthy, and the watch must receive every change exactly once.
 *
 * <p>One thread controls the run, and each client has its own thread.
 */
public final class Torture {
    /** How long anything that must happen may take. */
    static final long TIMEOUT_NS = TimeUnit.SECONDS.toNanos(120);

    private static final long POLL_NS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long READER = 1_000_000_000L;

    private final Plan plan;
    private final Consumer<String> progress;
    private final List<String> findings = new ArrayList<>();
    private final List<Operation> history = new ArrayList<>();
    private String lockSummary;
    private volatile boolean isNemesisFinished;
    private volatile boolean isFinished;

    /**
     * The parameters of a torture run.
     *
     * @param clients the number of concurrent clients that write.
     * @param contenders the number of processes that compete for a lock; they cannot use TLS.
     * @param rate the most operations per second of each client, or 0 for no limit.
     * @param seed random seed for faults and client operations. Thread and OS timing still make runs non-deterministic.
     * @param directory parent of the members' data directories and output files.
     */
    public record Plan(
        int members,
        int clients,
        int contenders,
        long rate,
        boolean usesTls,
        long durationNs,
        long seed,
        Path directory,
        List<String> arguments,
        List<String> jvmFlags,
        Set<FaultKind> faults) {
    }

    /**
     * What the faults did, as counted inside the members' processes.
     *
     * @param droppedDatagrams the datagrams between members that partitions and packet loss dropped.
     * @param cutLinks the links that dropped a datagram, counted once per partition and direction.
     * @param heldFsyncs the calls of fsync, fdatasync and msync that stalled disks held.
     * @param noSpaceErrors the times that a member with a full disk reported a failed write, or stopped.
     */
    public record Effects(long droppedDatagrams, long cutLinks, long heldFsyncs, long noSpaceErrors) {
    }

    /**
     * The outcome of a torture run.
     *
     * @param findings one line per violation; empty if the run passed.
     * @param faultCounts the number of injected faults, by kind.
     * @param skipped the kinds of fault that could not be injected on this machine, with the reasons.
     * @param longestOutageNs the longest time for which any one client had no successful operation.
     * @param progressChecks how many times clients were required to make progress while a fault lasted.
     * @param watchedCount the number of changes that the watch received.
     * @param digest the members' common final digest, or null if their digests differ.
     * @param lockSummary what the contenders did, or null if there were none.
     */
    public record Report(
        List<String> findings,
        List<Operation> history,
        Verdict verdict,
        Map<String, Integer> faultCounts,
        Effects effects,
        List<String> skipped,
        long longestOutageNs,
        int progressChecks,
        long watchedCount,
        String digest,
        String lockSummary) {

        /** Returns the number of operations with the given outcome. */
        public long count(final Outcome outcome) {
            return history.stream().filter(operation -> outcome == operation.outcome()).count();
        }
    }

    public Torture(final Plan plan, final Consumer<String> progress) {
        this.plan = plan;
        this.progress = progress;
    }

    public Report run() {
        progress.accept("starting " + plan.members() + " members");
        try (TortureCluster cluster = new TortureCluster(plan)) {
            cluster.start();
            writeMarker(cluster, "begun");
            try (Operator operator = new Operator(cluster)) {
                return run(cluster, operator);
            }
        }
    }

    private Report run(final TortureCluster cluster, final Operator operator) {
        final List<TortureClient> clients =
            IntStream.rangeClosed(0, plan.clients()).mapToObj(number -> new TortureClient(number, plan, cluster, () -> isFinished)).toList();
        final TortureWatch watch = new TortureWatch(cluster.context(TlsRole.READ).timeout(Duration.ofNanos(TIMEOUT_NS)));
        final ProgressCheck check = new ProgressCheck(cluster, operator, List.of(clients.get(0), clients.get(plan.clients()), watch));
        final FaultSchedule schedule = new FaultSchedule(plan.seed(), () -> isNemesisFinished);
        final Nemesis nemesis = new Nemesis(cluster, operator, plan.faults(), schedule, check);
        final Thread watcher = Threads.startDaemon("torture-watch", watch);
        String digest = null;
        try (Contenders contenders = new Contenders(plan, cluster, () -> isNemesisFinished)) {
            final Thread locking = plan.contenders() == 0 ? null : Threads.startDaemon("torture-contenders", contenders);
            torture(clients, check, nemesis);
            if (locking != null) {
                Threads.join(locking, TIMEOUT_NS);
                findings.addAll(contenders.findings());
                lockSummary = contenders.summary();
            }
            progress.accept("reading everything back");
            final long endIndex = writeMarker(cluster, "ended");
            watch.endAfter(endIndex);
            final Map<String, String> finalValues = readBack(cluster);
            Threads.join(watcher, TIMEOUT_NS);
            findings.addAll(watch.failure() == null ? watch.differences(history, finalValues) : List.of("the watch ended: " + watch.failure()));
            digest = awaitEqualDigests(cluster);
            end(cluster);
        } catch (final IllegalStateException | EngineException | KeyValueException ex) {
            // The fault may still last, so nothing more can be required of the cluster.
            findings.add(ex.getMessage());
            watch.endAfter(0);
        }

        progress.accept("checking the history");
        final Verdict verdict = new LinearizabilityChecker(LinearizabilityChecker.BUDGET_DEFAULT).check(history);
        if (verdict.answer() != Verdict.Answer.LINEARIZABLE) {
            findings.add("the history is " + Figures.name(verdict.answer()).replace('_', ' '));
        }
        final long longestSilenceNs = clients.stream().mapToLong(client -> client.longestOutageNs()).max().orElse(0);
        return new Report(
            List.copyOf(findings), List.copyOf(history), verdict, schedule.counts(), nemesis.effects(), List.copyOf(cluster.skipped()),
            longestSilenceNs, check.duringFaultCount(), watch.successCount(), digest, lockSummary);
    }

    private void torture(final List<TortureClient> clients, final ProgressCheck check, final Nemesis nemesis) {
        final List<Thread> threads =
            clients.stream().map(client -> Threads.startDaemon("torture-client-" + clients.indexOf(client), client)).toList();
        try {
            check.requireProgress("before the first fault");
            Threads.startDaemon("torture-clock", this::countDown);
            nemesis.run();
        } finally {
            isNemesisFinished = true;
            isFinished = true;
            threads.forEach(thread -> Threads.join(thread, TIMEOUT_NS));
            clients.forEach(client -> history.addAll(client.operations()));
        }
        clients.stream().filter(client -> client.failure() != null).forEach(client -> findings.add(client.name() + " ended: " + client.failure()));
    }

    private void countDown() {
        final long startNs = System.nanoTime();
        while (!isNemesisFinished && System.nanoTime() - startNs < plan.durationNs()) {
            progress.accept("torturing, " + TimeUnit.NANOSECONDS.toSeconds(plan.durationNs() - System.nanoTime() + startNs) + " s to go");
            LockSupport.parkNanos(POLL_NS);
        }
        isNemesisFinished = true;
    }

    /** Waits until the cluster takes a write, and returns its index. */
    private static long writeMarker(final TortureCluster cluster, final String value) {
        try (CairnClient client = connect(cluster); KeyValueStore store = client.keyValueStore()) {
            return store.put(TortureClient.bytes("service"), TortureClient.bytes(value));
        }
    }

    private static CairnClient connect(final TortureCluster cluster) {
        return CairnClient.connect(cluster.context(TlsRole.WRITE).timeout(Duration.ofNanos(TIMEOUT_NS)));
    }

    /**
     * Reads every key after the faults have ended, and returns the values. Adds the reads to the history, and checks that acknowledged writes were
     * applied exactly once.
     */
    private Map<String, String> readBack(final TortureCluster cluster) {
        final Map<String, String> values = new HashMap<>();
        final Set<String> keys = new LinkedHashSet<>();
        final Set<String> acknowledged = new HashSet<>();
        final Set<String> attempted = new HashSet<>();
        for (final Operation operation : history) {
            keys.add(operation.key());
            if (operation.kind() == Kind.INCR && operation.key().startsWith("once-")) {
                (operation.outcome() == Outcome.OK ? acknowledged : attempted).add(operation.key());
            }
        }
        try (CairnClient client = connect(cluster); KeyValueStore store = client.keyValueStore()) {
            for (final String key : keys) {
                final long start = System.nanoTime();
                final String value = TortureClient.text(store.get(TortureClient.bytes(key)));
                values.put(key, value);
                history.add(new Operation(READER, Kind.GET, key, null, null, 0, start, System.nanoTime(), Outcome.OK, value, null));
                if (acknowledged.contains(key) && !"1".equals(value)) {
                    findings.add("the write of " + key + " was acknowledged, once, and is there " + (value == null ? "0" : value) + " times");
                } else if (attempted.contains(key) && value != null && !"1".equals(value)) {
                    findings.add("the write of " + key + " was attempted once and is there " + value + " times");
                }
            }
        } catch (final EngineException | KeyValueException ex) {
            findings.add("what was written cannot be read back: " + ex.getMessage());
        }
        return values;
    }

    private String awaitEqualDigests(final TortureCluster cluster) {
        progress.accept("waiting for equal digests");
        final long deadlineNs = System.nanoTime() + TIMEOUT_NS;
        String seen = "no status";
        do {
            try {
                // On a busy machine, a new JVM needs longer for its TLS handshakes than the default timeout allows.
                final Stream<String> command = Stream.of("cluster", "status", "--digest", "--json", "--timeout", "60s");
                seen = MemberProcess.runCli(Stream.concat(command, cluster.toolArguments().stream()).toList());
                final String digest = commonDigest(seen, cluster.members().size());
                if (digest != null) {
                    return digest;
                }
            } catch (final IOException | IllegalArgumentException ex) {
                seen = ex.getMessage();
            }
            LockSupport.parkNanos(POLL_NS);
        } while (System.nanoTime() - deadlineNs < 0);
        findings.add("the members' digests did not become equal: " + seen.replaceAll("\\s+", " "));
        return null;
    }

    private static String commonDigest(final String json, final int memberCount) {
        final List<?> members = (List<?>) ((Map<?, ?>) Json.read(json)).get("members");
        final Set<Object> digests = new HashSet<>();
        int leaders = 0;
        for (final Object one : members) {
            final Map<?, ?> member = (Map<?, ?>) one;
            if (!(member.get("digest") instanceof final Map<?, ?> digest) || digest.get("value") == null) {
                return null;
            }
            digests.add(digest.get("index") + "=" + digest.get("value"));
            leaders += "LEADER".equals(member.get("role")) ? 1 : 0;
        }
        return memberCount == members.size() && digests.size() == 1 && leaders == 1 ? digests.iterator().next().toString() : null;
    }

    /** Stops each member with SIGTERM, and reports any that had already exited or does not exit cleanly. */
    private void end(final TortureCluster cluster) {
        for (final MemberProcess member : cluster.members()) {
            try {
                TortureCluster.stop(member);
            } catch (final IllegalStateException ex) {
                findings.add(ex.getMessage());
            }
        }
    }
}
