package io.cairn.bench.cli;

import io.cairn.bench.cluster.ProcessCluster;
import io.cairn.bench.cluster.RigTarget;
import io.cairn.bench.embedded.EmbeddedTarget;
import io.cairn.bench.load.KeyChooser;
import io.cairn.bench.load.LoadOperation;
import io.cairn.bench.load.LoadSession;
import io.cairn.bench.load.OperationMix;
import io.cairn.bench.report.Figures;
import io.cairn.bench.report.PauseEffect;
import io.cairn.bench.report.Result;
import io.cairn.engine.admin.AdminReply;
import io.cairn.engine.admin.AdminRequest;
import io.cairn.engine.cli.command.Progress;
import io.cairn.engine.pipeline.report.MemberStatus;
import io.cairn.engine.status.EngineCounter;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Measures put latency and snapshot traffic while an empty member joins a cluster, or while a restarted follower catches up.
 *
 * <p>Used only by the generator thread, which also polls the members' status.
 */
final class JoinMeasurement {
    private static final long CATCH_UP_TIMEOUT_NS = TimeUnit.MINUTES.toNanos(15);
    private static final long EXIT_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(60);
    private static final long POLL_NS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final int PUTS_BETWEEN_SNAPSHOTS = 100;
    private static final long ROUND_BYTES_MAX = 16 << 20;
    /** About what a put logs besides its key and value. */
    private static final int RECORD_OVERHEAD_BYTES = 100;
    /** Before, during and after the join. These are the first results. */
    private static final int JOIN_PHASES = 3;
    private static final int WINDOW = 200;
    /** Timeout for log compaction. After sending a snapshot, a leader retains the entries that follow it for one minute. */
    private static final long COMPACTION_TIMEOUT_NS = TimeUnit.MINUTES.toNanos(3);

    private final ProcessCluster rig;
    private final ClusterOptions cluster;
    private final JoinOptions options;
    private final LoadSession session;
    private final long durationNs;
    private final long warmUpNs;
    private final Progress progress;
    private final JoinLoad load;
    private final JoinMembers members;
    private final Map<String, Object> join = new LinkedHashMap<>();
    private final Map<String, Object> shortOutage = new LinkedHashMap<>();
    private final Map<String, Object> longOutage = new LinkedHashMap<>();
    private long stateBytes;

    JoinMeasurement(
        final ProcessCluster rig,
        final EmbeddedTarget client,
        final LoadSession session,
        final ClusterOptions cluster,
        final JoinOptions options,
        final long rate,
        final long durationNs,
        final long warmUpNs,
        final Progress progress) {
        this.rig = rig;
        this.cluster = cluster;
        this.options = options;
        this.durationNs = durationNs;
        this.warmUpNs = warmUpNs;
        this.progress = progress;
        this.session = session;
        load = new JoinLoad(new RigTarget(rig, client), rate, cluster.inFlightMax());
        members = new JoinMembers(rig.processes(), rig.client(), load::doWork);
    }

    void run() {
        progress.announce("snapshots, so that the log is compacted");
        compactLog(members.leader(), 1, cluster.data().chooser());
        try (load) {
            if (options.isJoin) {
                measureJoin();
            }
            if (options.isAway) {
                measureOutages();
            }
        }
        stateBytes = rig.processes().counter(members.leader(), EngineCounter.STATE_LIVE);
    }

    private void measureJoin() {
        final int leader = members.leader();
        final int joining = members.startEmpty();
        load.start(cluster.data().chooser());
        progress.announce("warming up");
        members.transferCounters();
        runWhilePolling(leader, warmUpNs);
        load.beginPhase();
        progress.announce("before");
        final Map<String, Long> sentBefore = members.transferCounters();
        runWhilePolling(leader, durationNs);
        final Result before = load.endPhase("before");
        progress.announce("member " + joining + " joins");
        final long addedNs = System.nanoTime();
        members.add(leader, joining);
        awaitStatus(leader, status -> status.configuration().membership().isVoter(joining), "member " + joining + " to be promoted");
        join.put("seconds", (System.nanoTime() - addedNs) / 1e9);
        final Result meanwhile = load.endPhase("while a member joins");
        progress.announce("after");
        runWhilePolling(leader, durationNs);
        final Result after = load.endPhase("after it joined");
        load.stop();
        join.putAll(members.transferredSince(sentBefore));
        join.put("p999Ratio", ratio(before, meanwhile));
        join.put("p999RatioAfter", ratio(before, after));
    }

    private static double ratio(final Result before, final Result later) {
        return (double) later.latency().p999() / Math.max(1, before.latency().p999());
    }

    private KeyChooser changedKeys() {
        final int count = options.changedKeyCount(cluster.keys);
        return options.isAdjacent ? KeyChooser.adjacent(count, (int) cluster.keys) :
            KeyChooser.draw(KeyChooser.Distribution.SEQUENTIAL, count, cluster.seed);
    }

    private void measureOutages() {
        final int leader = members.leader();
        final int follower = leader == 0 ? 1 : 0;
        load.start(changedKeys());
        progress.announce("warming up");
        load.runFor(warmUpNs);
        load.beginPhase();
        load.runFor(durationNs);
        load.endPhase("before a member is away");
        progress.announce("member " + follower + " is away for a short time");
        stopMember(follower);
        load.runFor(durationNs);
        load.endPhase("while it is away");
        restartAndCatchUp(follower, leader, shortOutage);
        load.endPhase("while it comes back after a short time");
        progress.announce("member " + follower + " is away for a long time");
        final long held = members.status(follower).lastIndex();
        stopMember(follower);
        load.stop();
        compactLog(leader, held + 2, changedKeys());
        load.start(changedKeys());
        load.runFor(warmUpNs);
        load.beginPhase();
        restartAndCatchUp(follower, leader, longOutage);
        load.endPhase("while it comes back after a long time");
        load.stop();
    }

    private void stopMember(final int member) {
        members.process(member).sendSigterm();
        if (!load.runUntil(() -> !members.process(member).isAlive(), EXIT_TIMEOUT_NS)) {
            throw new BenchException("member " + member + " did not end: " + members.errorTails());
        }
    }

    private void restartAndCatchUp(final int member, final int leader, final Map<String, Object> facts) {
        final MemberStatus atReturn = members.status(leader);
        final Map<String, Long> sentBefore = members.transferCounters();
        final long startedNs = System.nanoTime();
        members.process(member).start();
        awaitStatus(member, status -> status.appliedIndex() >= atReturn.commitIndex(), "member " + member + " to come back");
        facts.put("seconds", (System.nanoTime() - startedNs) / 1e9);
        facts.putAll(members.transferredSince(sentBefore));
    }

    /**
     * Alternates full snapshots on every member with puts until the leader's first log index is at least {@code first}. This takes at least two
     * snapshots, because the log is compacted only up to the older one. It also takes a full segment, so the puts double with each round.
     */
    private void compactLog(final int leader, final long first, final KeyChooser keys) {
        final long sinceNs = System.nanoTime();
        long puts = PUTS_BETWEEN_SNAPSHOTS + cluster.keys / 20;
        final long putsMax = Math.max(puts, ROUND_BYTES_MAX / (cluster.keyBytes + cluster.valueBytes + RECORD_OVERHEAD_BYTES));
        for (int round = 0; System.nanoTime() - sinceNs < COMPACTION_TIMEOUT_NS; round++) {
            members.takeSnapshots();
            final long firstIndex = members.status(leader).firstIndex();
            if (round > 0 && firstIndex > 1 && firstIndex >= first) {
                return;
            }
            progress.announce("the log still begins at entry " + firstIndex + ": " + Figures.count(puts) + " more puts, then snapshots");
            session.closedLoop(OperationMix.only(LoadOperation.PUT), keys, WINDOW, CATCH_UP_TIMEOUT_NS, puts);
            puts = Math.min(2 * puts, putsMax);
        }
        throw new BenchException("the leader's log still reaches back to entry " + members.status(leader).firstIndex() +
            ": set log.trailing.entries and log.trailing.bytes lower, or more keys");
    }

    /** Runs the load while polling the leader's status as often as during a join, so that polling costs the same in every phase. */
    private void runWhilePolling(final int leader, final long durationNs) {
        pollUntil(leader, status -> false, durationNs);
    }

    private void awaitStatus(final int member, final Predicate<MemberStatus> condition, final String what) {
        if (!pollUntil(member, condition, CATCH_UP_TIMEOUT_NS)) {
            throw new BenchException(
                "waited for " + what + " for " + TimeUnit.NANOSECONDS.toSeconds(CATCH_UP_TIMEOUT_NS) + " s: " + members.errorTails());
        }
    }

    /**
     * Runs the load and polls a member until its status meets the condition; returns false on timeout. Failed requests are retried, because a member
     * that has just started may not answer yet.
     */
    private boolean pollUntil(final int member, final Predicate<MemberStatus> condition, final long timeoutNs) {
        final long sinceNs = System.nanoTime();
        CompletableFuture<AdminReply> answer = null;
        long askedNs = sinceNs - POLL_NS;
        while (System.nanoTime() - sinceNs < timeoutNs) {
            load.doWork();
            if (answer != null && answer.isDone()) {
                if (!answer.isCompletedExceptionally() && condition.test(answer.join().status())) {
                    return true;
                }
                answer = null;
            }
            if (answer == null && System.nanoTime() - askedNs >= POLL_NS) {
                askedNs = System.nanoTime();
                answer = members.sendRequest(member, AdminRequest.withOperation(AdminRequest.STATUS));
            }
        }
        return false;
    }

    List<Result> results() {
        return load.results();
    }

    Map<String, Object> facts() {
        final Map<String, Object> facts = new LinkedHashMap<>();
        facts.put("stateBytes", stateBytes);
        facts.putAll(join);
        if (options.isAway) {
            facts.put("changedKeys", options.changedKeyCount(cluster.keys));
            facts.put("awayShort", shortOutage);
            facts.put("awayLong", longOutage);
        }
        return facts;
    }

    List<String> findings() {
        final List<String> findings = new ArrayList<>();
        findings.add(String.format(Locale.ROOT, "the state takes %,d MiB of pages", stateBytes >> 20));
        if (options.isJoin) {
            findings.add("the new member became a voter " + describe(join));
            final boolean isDecided = load.results().stream().limit(JOIN_PHASES).anyMatch(phase -> PauseEffect.of(phase).decides("p99.9"));
            findings.add("p99.9 while it joined was " + Figures.ratio((double) join.get("p999Ratio")) + " that before, afterwards "
                + Figures.ratio((double) join.get("p999RatioAfter")) + (isDecided ? ", but the machine's pauses decide it" : ""));
        }
        if (options.isAway) {
            findings.add("a follower that was away for a short time had caught up " + describe(shortOutage));
            findings.add("one that was away for a long time, while " + Figures.count(options.changedKeyCount(cluster.keys)) + " of "
                + Figures.count(cluster.keys) + " keys were written, " + describe(longOutage));
        }
        load.results().forEach(result -> findings.addAll(result.rateWarnings()));
        return findings;
    }

    private static String describe(final Map<String, Object> facts) {
        return String.format(Locale.ROOT, "%.1f s later; %d full snapshots (%,.1f MiB) and %d incremental ones (%,.1f MiB) were sent",
            (double) facts.get("seconds"), (long) facts.get("snapshotsSent"), (long) facts.get("snapshotBytesSent") / 1048576.0,
            (long) facts.get("incrementsSent"), (long) facts.get("incrementBytesSent") / 1048576.0);
    }
}
