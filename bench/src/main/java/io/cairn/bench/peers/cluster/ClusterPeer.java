package io.cairn.bench.peers.cluster;

import io.cairn.bench.load.KeyChooser;
import io.cairn.bench.load.LoadOperation;
import io.cairn.bench.load.LoadSession;
import io.cairn.bench.load.OperationMix;
import io.cairn.bench.peers.Peer;
import io.cairn.bench.peers.PeersPlan;
import io.cairn.bench.peers.Turn;
import io.cairn.bench.peers.service.ClusterServicePeer;
import io.cairn.bench.process.BackgroundLoop;
import io.cairn.bench.report.Result;
import org.agrona.IoUtil;
import org.agrona.concurrent.SleepingIdleStrategy;
import org.agrona.concurrent.YieldingIdleStrategy;

import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Benchmarks a three-member cluster of any product with the same phases: one put in flight, a fixed rate, a higher fixed rate, and many puts in
 * flight. Each recorded turn without fsync then measures puts during a snapshot, on new members with a larger state. A single member
 * on a core of its own gets only one put at a time.
 *
 * <p>In-process members are started for each turn. Member processes stay idle between turns, so that they warm up only once.
 */
public final class ClusterPeer extends Peer {
    /** The parts of the cluster suite. */
    public static final List<String> ROWS = List.of("put", "snapshot", "one-member", "service");

    /** Maximum number of commands in flight in any phase. In an open loop, further commands wait, and the wait counts as latency. */
    static final int IN_FLIGHT_MAX = 1_024;
    /** Number of commands in flight when measuring throughput. */
    static final int THROUGHPUT_WINDOW = 1_000;
    private static final int BUSY_RATE_FACTOR = 5;
    private static final String PUT = "put";
    private static final String SNAPSHOT = "snapshot";
    private static final String ONE_MEMBER = "one-member";
    private static final long CLIENT_SLEEP_NS = 100_000;
    private static final long KEEP_ALIVE_MS = 20;

    /** Where the members run. Only products with the same deployment are judged against each other, so the floor has its own. */
    private enum Deployment {
        THREADS(ONE_JVM, MemberSettings.COUNT),
        THREE_PROCESSES(PROCESSES, MemberSettings.COUNT),
        OWN_CORE("one process on a core of its own", 1),
        FLOOR("an echo on a core of its own", 1);

        private final String text;
        private final int members;

        Deployment(final String text, final int members) {
            this.text = text;
            this.members = members;
        }
    }

    private final Deployment deployment;
    private final boolean isProcesses;
    private final List<String> rows;
    private final Function<MemberSettings, Members> launcher;
    private Members members;
    /** Keeps the client connected between turns. It runs only while the members rest. */
    private final BackgroundLoop keepAlive = new BackgroundLoop("client-at-rest", () -> {
        members.keepAlive();
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(KEEP_ALIVE_MS));
    });

    /**
     * Creates the peer without starting any member.
     *
     * @param configuration supplies the version and settings for the report.
     * @param rows the {@link #ROWS} to measure.
     * @param launcher starts the members. The product's classes are not loaded before they are needed.
     */
    private ClusterPeer(
        final String name, final Supplier<String> configuration, final Deployment deployment, final List<String> rows,
        final Function<MemberSettings, Members> launcher) {
        super(name, () -> deployment.text + "; " + configuration.get());
        this.deployment = deployment;
        isProcesses = deployment != Deployment.THREADS;
        this.rows = rows;
        this.launcher = launcher;
    }

    /** Returns the peers for the given {@link #ROWS}, or for all of them if the list is empty. */
    public static List<Peer> all(final List<String> selectedRows) {
        final List<String> rows = selectedRows.isEmpty() ? ROWS : selectedRows;
        final Function<MemberSettings, Members> cairn = settings -> new CairnMembers(settings, true);
        final Function<MemberSettings, Members> aeron = settings -> new AeronMembers(settings, true);
        final List<Peer> peers = new ArrayList<>();
        if (rows.contains(PUT) || rows.contains(SNAPSHOT)) {
            peers.addAll(List.of(
                new ClusterPeer("cairn", () -> CairnMembers.IN_PROCESS, Deployment.THREADS, rows, settings -> new CairnMembers(settings, false)),
                new ClusterPeer("aeron-cluster", AeronMembers::configuration, Deployment.THREADS, rows,
                    settings -> new AeronMembers(settings, false)),
                new ClusterPeer("jraft", JRaftMembers::configuration, Deployment.THREADS, rows, JRaftMembers::new),
                new ClusterPeer("cairn-processes", () -> CairnMembers.AS_PROCESSES, Deployment.THREE_PROCESSES, rows, cairn),
                new ClusterPeer("aeron-processes", AeronMembers::configuration, Deployment.THREE_PROCESSES, rows, aeron)));
        }
        if (rows.contains(ONE_MEMBER)) {
            final List<String> puts = List.of(PUT);
            peers.addAll(List.of(
                new ClusterPeer("cairn-one", () -> CairnMembers.AS_PROCESSES, Deployment.OWN_CORE, puts, cairn),
                new ClusterPeer("aeron-one", AeronMembers::configuration, Deployment.OWN_CORE, puts, aeron),
                new ClusterPeer("bare-aeron", () -> AeronEcho.CONFIGURATION, Deployment.FLOOR, puts, settings -> new AeronEcho(settings))));
        }
        if (rows.contains("service")) {
            peers.addAll(ClusterServicePeer.all());
        }
        return peers;
    }

    @Override
    public String deployment() {
        return deployment.text;
    }

    /** Member processes skip the warm-up round, because they warm up during their first recorded turn. */
    @Override
    public boolean takesTurn(final boolean isSynced, final boolean isWarmUp) {
        if (isWarmUp && isProcesses) {
            return false;
        }
        return !isSynced || rows.contains(PUT) && deployment != Deployment.FLOOR;
    }

    @Override
    public void open(final Turn turn) throws IOException {
        if (deployment.members == 1) {
            // Fail before the start and the long warm-up.
            OwnCores.requireTwo();
        }
        if (turn.isWarmUp() || rows.contains(PUT)) {
            members = launcher.apply(MemberSettings.forTurn(turn, deployment.members));
        }
    }

    @Override
    public List<Result> measure(final Turn turn) throws IOException {
        final List<Result> results = new ArrayList<>();
        if (members != null) {
            try {
                results.addAll(phases(turn));
            } catch (final IllegalStateException ex) {
                throw withLastFailure(ex, members);
            }
        }
        if (!turn.isWarmUp() && !turn.isSynced() && rows.contains(SNAPSHOT)) {
            close();
            IoUtil.delete(turn.directory().toFile(), true);
            Files.createDirectories(turn.directory());
            try {
                results.add(new SnapshotPhase(turn.plan(), turn.directory()).measure(launcher));
            } catch (final RuntimeException ex) {
                turn.skip(SnapshotPhase.NAME, ex);
            }
        }
        return results;
    }

    /** Adds the reason for the last failed command to the exception's message, if a command has failed. */
    static IllegalStateException withLastFailure(final IllegalStateException thrown, final Members members) {
        final String reason = members.lastFailure();
        return reason.isEmpty() ? thrown : new IllegalStateException(thrown.getMessage() + "; the last one: " + reason, thrown);
    }

    private List<Result> phases(final Turn turn) throws IOException {
        final LoadSession session = turn.session(members.target(), IN_FLIGHT_MAX, YieldingIdleStrategy.INSTANCE);
        if (keepAlive.isRunning()) {
            resume();
        } else if (turn.isWarmUp() || isProcesses) {
            final PeersPlan plan = turn.plan();
            final OperationMix puts = OperationMix.only(LoadOperation.PUT);
            final KeyChooser keys = KeyChooser.draw(KeyChooser.Distribution.UNIFORM, plan.keys(), plan.seed());
            // Warm up with all three load patterns, because a saturating load never reaches the idle paths, which need JIT compilation too.
            session.closedLoop(puts, keys, THROUGHPUT_WINDOW, 1 + plan.compileNs() / 2, Long.MAX_VALUE);
            session.openLoop(puts, keys, plan.rate(), 1 + plan.compileNs() / 4);
            session.closedLoop(puts, keys, 1, 1 + plan.compileNs() / 4, Long.MAX_VALUE);
        }
        return deployment.members == 1 ? List.of(putOnOwnCores(turn, session)) : replicatedPuts(turn, session);
    }

    private Result putOnOwnCores(final Turn turn, final LoadSession session) throws IOException {
        final OwnCores cores = new OwnCores(members.processes().get(0));
        try (cores) {
            return turn.closedLoop(session, "put to one member", LoadOperation.PUT, 1);
        }
    }

    private List<Result> replicatedPuts(final Turn turn, final LoadSession session) {
        final long rate = turn.plan().rate();
        // Also measure with a sleeping client, because a yielding one can take an entire core from the members. Which is faster depends on the
        // product.
        final LoadSession sleeping = turn.session(members.target(), IN_FLIGHT_MAX, new SleepingIdleStrategy(CLIENT_SLEEP_NS));
        return List.of(
            turn.closedLoop(session, PUT, LoadOperation.PUT, 1),
            turn.openLoop(session, PUT, LoadOperation.PUT, rate),
            turn.openLoop(session, "busy put", LoadOperation.PUT, BUSY_RATE_FACTOR * rate),
            turn.closedLoop(session, PUT, LoadOperation.PUT, THROUGHPUT_WINDOW),
            turn.closedLoop(sleeping, "put, client sleeps", LoadOperation.PUT, THROUGHPUT_WINDOW));
    }

    @Override
    public boolean pause() {
        if (!isProcesses || members == null) {
            return false;
        }
        members.setPaused(true);
        keepAlive.start();
        return true;
    }

    private void resume() {
        keepAlive.stop();
        members.setPaused(false);
    }

    @Override
    public void close() {
        try (Members closed = members) {
            if (closed != null && keepAlive.isRunning()) {
                resume();
            }
        } finally {
            members = null;
        }
    }
}
