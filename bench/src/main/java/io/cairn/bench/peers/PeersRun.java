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
 * Gives every peer its turns: A B C, A B C and so on, one durability after the other, a round to warm up before the recorded ones. Who fails is
 * named and has no more turns. One thread.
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

    /**
     * Prepares a run.
     *
     * @param plan        the same for everybody.
     * @param directory   on the disk in question; every peer gets one of its own in it.
     * @param progress    is told whose turn it is.
     * @param beforeRound measures the machine itself while nobody else does anything.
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

    /**
     * Lets them all have their turns.
     *
     * @param peers not open.
     * @throws IOException if a directory cannot be made or emptied.
     */
    public void run(final List<Peer> peers) throws IOException {
        run(peers, List.of(false, true));
    }

    /**
     * The same for some durabilities.
     *
     * @param peers        not open.
     * @param durabilities true for the turns with fsync, false for those without.
     * @throws IOException if a directory cannot be made or emptied.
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
            final String title = "run " + (run + 1) + " of " + plan.runs() + (isForced ? ", forced" : "");
            progress.accept(title + ": baselines");
            settleDisk();
            beforeRound.run();
            round(peers, isForced, runs.get(run), title);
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
                // Deleted now, its dirty pages need not be written before the next turn.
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

    /** What others, or a peer's own preparations, have left in the page cache is written now, and not while it is measured. */
    private void settleDisk() {
        try {
            final Process sync = new ProcessBuilder("sync", "-f", directory.toString())
                .redirectErrorStream(true).redirectOutput(ProcessBuilder.Redirect.DISCARD).start();
            if (!sync.waitFor(SYNC_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                sync.destroyForcibly();
            }
        } catch (final IOException ex) {
            // A system without that program: the disk settles when it does.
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

    /**
     * What was measured.
     *
     * @return results of each run; the name of the peer is the variant of each.
     */
    public List<List<Result>> runs() {
        return runs;
    }

    /**
     * What was noted besides.
     *
     * @return figures by name, by name of the peer.
     */
    public Map<String, Map<String, Long>> facts() {
        return facts;
    }

    /**
     * Who could not be measured, or not to the end.
     *
     * @return reasons by name of the peer, with the series in brackets where it is that one alone.
     */
    public Map<String, String> passedOver() {
        return passedOver;
    }

    /** What kept the thread that made the load from running, in all turns together. */
    public JitterMeter jitter() {
        return jitter;
    }
}
