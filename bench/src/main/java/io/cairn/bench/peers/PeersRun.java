package io.cairn.bench.peers;

import io.cairn.bench.load.JitterMeter;
import io.cairn.bench.process.Programs;
import io.cairn.bench.report.Result;
import org.agrona.CloseHelper;
import org.agrona.IoUtil;
import org.agrona.concurrent.SystemNanoClock;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Measures peers in alternating turns (A B C, A B C), one durability at a time, with a warm-up round before the recorded rounds. A peer that fails is
 * reported and gets no more turns. Not thread-safe.
 */
public final class PeersRun {
    private static final Duration SYNC_TIMEOUT = Duration.ofSeconds(60);

    private final PeersPlan plan;
    private final Path directory;
    private final Consumer<String> progress;
    private final Runnable beforeRound;
    private final JitterMeter jitter = new JitterMeter(SystemNanoClock.INSTANCE);
    private final List<List<Result>> runs = new ArrayList<>();
    private final Map<String, Map<String, Long>> metrics = new LinkedHashMap<>();
    private final Map<String, String> skipped = new LinkedHashMap<>();
    private final Set<Peer> pausedPeers = new HashSet<>();
    private Consumer<List<Result>> afterRound = results -> { };

    /**
     * Prepares a run.
     *
     * @param directory a directory on the disk to measure, in which each peer gets a subdirectory.
     * @param progress receives a message at the start of each turn.
     * @param beforeRound measures the machine's baselines before each recorded round, while all peers are idle.
     */
    public PeersRun(final PeersPlan plan, final Path directory, final Consumer<String> progress, final Runnable beforeRound) {
        this.plan = plan;
        this.directory = directory;
        this.progress = progress;
        this.beforeRound = beforeRound;
        for (int i = 0; i < plan.runs(); i++) {
            runs.add(new ArrayList<>());
        }
    }

    /** Sets what measures the baselines that depend on a recorded round. It receives that round's results, while all peers are idle. */
    public void afterRound(final Consumer<List<Result>> baselines) {
        afterRound = baselines;
    }

    /**
     * Measures the peers at the given durabilities. The peers must not be open.
     *
     * @param durabilities true for turns with fsync, false for turns without.
     * @throws IOException if a directory cannot be created or emptied.
     */
    public void run(final List<Peer> peers, final List<Boolean> durabilities) throws IOException {
        try {
            for (final boolean isSynced : durabilities) {
                if (peers.stream().anyMatch(peer -> peer.takesTurn(isSynced, false))) {
                    rounds(peers, isSynced);
                }
            }
        } finally {
            pausedPeers.forEach(peer -> CloseHelper.quietClose(peer::close));
            pausedPeers.clear();
        }
    }

    private void rounds(final List<Peer> peers, final boolean isSynced) throws IOException {
        round(peers, isSynced, null, "warming up");
        if (runs.get(0).isEmpty()) {
            jitter.reset();
        }
        for (int run = 0; run < plan.runs(); run++) {
            final String title = "run " + (run + 1) + " of " + plan.runs() + (isSynced ? ", with fsync" : "");
            progress.accept(title + ": baselines");
            syncFileSystem();
            beforeRound.run();
            final int before = runs.get(run).size();
            round(peers, isSynced, runs.get(run), title);
            syncFileSystem();
            afterRound.accept(runs.get(run).subList(before, runs.get(run).size()));
        }
    }

    private void round(final List<Peer> peers, final boolean isSynced, final List<Result> results, final String title) throws IOException {
        for (final Peer peer : peers) {
            if (skipped.containsKey(peer.name()) || !peer.takesTurn(isSynced, results == null)) {
                continue;
            }
            progress.accept(title + ": " + peer.name());
            final Path own = directory.resolve(peer.name());
            if (!peer.isStateKept() && !pausedPeers.contains(peer)) {
                IoUtil.delete(own.toFile(), true);
            }
            Files.createDirectories(own);
            syncFileSystem();
            final Turn turn = new Turn(plan, own, isSynced, results == null, jitter, new LinkedHashMap<>(), new LinkedHashMap<>());
            final List<Result> measured = runTurn(peer, turn, results == runs.get(runs.size() - 1));
            if (!peer.isStateKept() && !pausedPeers.contains(peer)) {
                // Delete the data now, so that its dirty pages need not be written back before the next turn.
                IoUtil.delete(own.toFile(), true);
            }
            metrics.computeIfAbsent(peer.name(), name -> new LinkedHashMap<>()).putAll(turn.metrics());
            turn.skipped().forEach((series, reason) -> skipped.put(peer.name() + " (" + series + ')', reason(reason)));
            if (results != null) {
                measured.forEach(result -> results.add(withPeerFields(result, peer, isSynced)));
            }
        }
    }

    private List<Result> runTurn(final Peer peer, final Turn turn, final boolean isLast) {
        List<Result> results = List.of();
        try {
            try {
                if (!pausedPeers.remove(peer)) {
                    peer.open(turn);
                    syncFileSystem();
                }
                results = peer.measure(turn);
                if (!isLast && peer.pause()) {
                    pausedPeers.add(peer);
                }
            } finally {
                if (!pausedPeers.contains(peer)) {
                    peer.close();
                }
            }
        } catch (final InterruptedException ex) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while " + peer.name() + " was measured", ex);
        } catch (final Exception | LinkageError ex) {
            skipped.put(peer.name(), reason(ex));
        }
        return results;
    }

    /** Writes back the file system's dirty pages, so that write-back from earlier turns or from setup does not disturb the measurement. */
    private void syncFileSystem() {
        // If the program is unavailable, write-back is left to the kernel.
        Programs.succeeds(SYNC_TIMEOUT, List.of("sync", "-f", directory.toString()));
    }

    private static Result withPeerFields(final Result result, final Peer peer, final boolean isSynced) {
        final Map<String, Object> more = new LinkedHashMap<>(result.extraFields());
        more.put(Result.VARIANT, peer.name());
        more.put(Comparison.SHAPE, peer.deployment());
        more.putIfAbsent(Comparison.DURABILITY, Turn.durability(isSynced));
        return result.withExtraFields(more);
    }

    private static String reason(final Throwable thrown) {
        Throwable cause = thrown;
        while (cause.getMessage() == null && cause.getCause() != null) {
            cause = cause.getCause();
        }
        final String message = cause.getMessage() == null ? "" : ": " + cause.getMessage().strip().lines().findFirst().orElse("");
        return cause.getClass().getSimpleName() + message;
    }

    /** Returns the results of each run. The variant of each result is the name of its peer. */
    public List<List<Result>> runs() {
        return runs;
    }

    /** Returns the values recorded with {@link Turn#recordMetric}, by peer name and then by metric name. */
    public Map<String, Map<String, Long>> metrics() {
        return metrics;
    }

    /** Returns the reason for each failure, by peer name. If only one series failed, its name follows the peer's in parentheses. */
    public Map<String, String> skipped() {
        return skipped;
    }

    /** Returns the generator thread's jitter, accumulated over all turns. */
    public JitterMeter jitter() {
        return jitter;
    }
}
