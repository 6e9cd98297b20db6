package io.cairn.bench.peers;

import io.cairn.bench.floor.JitterMeter;
import io.cairn.bench.report.Result;
import org.agrona.CloseHelper;
import org.agrona.IoUtil;
import org.agrona.concurrent.SystemNanoClock;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Measures peers in alternating turns (A B C, A B C), one durability at a time, with a warm-up round before the recorded rounds. A peer that fails is
 * reported and gets no more turns. Not thread-safe.
 */
public final class PeersRun {
    private static final long SYNC_TIMEOUT_SECONDS = 60;

    private final PeersPlan plan;
    private final Path directory;
    private final Consumer<String> progress;
    private final Runnable beforeRound;
    private final JitterMeter jitter = new JitterMeter(SystemNanoClock.INSTANCE);
    private final List<List<Result>> runs = new ArrayList<>();
    private final Map<String, Map<String, Long>> facts = new LinkedHashMap<>();
    private final Map<String, String> passedOver = new LinkedHashMap<>();
    private final Set<Peer> resting = new HashSet<>();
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
     * Measures the peers without fsync and then with fsync. The peers must not be open.
     *
     * @throws IOException if a directory cannot be created or emptied.
     */
    public void run(final List<Peer> peers) throws IOException {
        run(peers, List.of(false, true));
    }

    /**
     * Measures the peers at the given durabilities. The peers must not be open.
     *
     * @param durabilities true for turns with fsync, false for turns without.
     * @throws IOException if a directory cannot be created or emptied.
     */
    public void run(final List<Peer> peers, final List<Boolean> durabilities) throws IOException {
        try {
            for (final boolean isForced : durabilities) {
                if (peers.stream().anyMatch(peer -> peer.takesTurn(isForced, false))) {
                    rounds(peers, isForced);
                }
            }
        } finally {
            resting.forEach(peer -> CloseHelper.quietClose(peer::close));
            resting.clear();
        }
    }

    private void rounds(final List<Peer> peers, final boolean isForced) throws IOException {
        round(peers, isForced, null, "warming up");
        if (runs.get(0).isEmpty()) {
            jitter.reset();
        }
        for (int run = 0; run < plan.runs(); run++) {
            final String title = "run " + (run + 1) + " of " + plan.runs() + (isForced ? ", with fsync" : "");
            progress.accept(title + ": baselines");
            settleDisk();
            beforeRound.run();
            final int before = runs.get(run).size();
            round(peers, isForced, runs.get(run), title);
            settleDisk();
            afterRound.accept(runs.get(run).subList(before, runs.get(run).size()));
        }
    }

    private void round(final List<Peer> peers, final boolean isForced, final List<Result> results, final String title) throws IOException {
        for (final Peer peer : peers) {
            if (passedOver.containsKey(peer.name()) || !peer.takesTurn(isForced, results == null)) {
                continue;
            }
            progress.accept(title + ": " + peer.name());
            final Path own = directory.resolve(peer.name());
            if (!peer.isStateKept() && !resting.contains(peer)) {
                IoUtil.delete(own.toFile(), true);
            }
            Files.createDirectories(own);
            settleDisk();
            final Turn turn = new Turn(plan, own, isForced, results == null, jitter);
            final List<Result> measured = take(peer, turn, results == runs.get(runs.size() - 1));
            if (!peer.isStateKept() && !resting.contains(peer)) {
                // Delete the data now, so that its dirty pages need not be written back before the next turn.
                IoUtil.delete(own.toFile(), true);
            }
            facts.computeIfAbsent(peer.name(), name -> new LinkedHashMap<>()).putAll(turn.facts());
            turn.passedOver().forEach((series, reason) -> passedOver.put(peer.name() + " (" + series + ')', reason(reason)));
            if (results != null) {
                measured.forEach(result -> results.add(named(result, peer, isForced)));
            }
        }
    }

    private List<Result> take(final Peer peer, final Turn turn, final boolean isLast) {
        List<Result> results = List.of();
        try {
            try {
                if (!resting.remove(peer)) {
                    peer.open(turn);
                    settleDisk();
                }
                results = peer.measure(turn);
                if (!isLast && peer.rest()) {
                    resting.add(peer);
                }
            } finally {
                if (!resting.contains(peer)) {
                    peer.close();
                }
            }
        } catch (final InterruptedException ex) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while " + peer.name() + " was measured", ex);
        } catch (final Exception | LinkageError ex) {
            passedOver.put(peer.name(), reason(ex));
        }
        return results;
    }

    /** Writes back the file system's dirty pages, so that write-back from earlier turns or from setup does not disturb the measurement. */
    private void settleDisk() {
        try {
            final Process sync = new ProcessBuilder("sync", "-f", directory.toString())
                .redirectErrorStream(true).redirectOutput(ProcessBuilder.Redirect.DISCARD).start();
            if (!sync.waitFor(SYNC_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                sync.destroyForcibly();
            }
        } catch (final IOException ex) {
            // The sync program is unavailable, so leave write-back to the kernel.
        } catch (final InterruptedException ex) {
            Thread.currentThread().interrupt();
        }
    }

    private static Result named(final Result result, final Peer peer, final boolean isForced) {
        final Map<String, Object> more = new LinkedHashMap<>(result.more());
        more.put(Result.VARIANT, peer.name());
        more.put(Comparison.SHAPE, peer.shape());
        more.putIfAbsent(Comparison.DURABILITY, Turn.durability(isForced));
        return result.withMore(more);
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

    /** Returns the values recorded with {@link Turn#note}, by peer name and then by metric name. */
    public Map<String, Map<String, Long>> facts() {
        return facts;
    }

    /** Returns the reason for each failure, by peer name. If only one series failed, its name follows the peer's in parentheses. */
    public Map<String, String> passedOver() {
        return passedOver;
    }

    /** Returns the generator thread's jitter, accumulated over all turns. */
    public JitterMeter jitter() {
        return jitter;
    }
}
