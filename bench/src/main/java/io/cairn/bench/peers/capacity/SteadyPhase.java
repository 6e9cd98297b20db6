package io.cairn.bench.peers.capacity;

import java.io.IOException;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.ObjDoubleConsumer;

/** Overwrites the keys of a loaded store at a fixed rate, and measures write amplification and disk use. Not thread-safe. */
final class SteadyPhase {
    private static final long REPORT_NS = TimeUnit.SECONDS.toNanos(10);
    private static final long POLL_NS = TimeUnit.SECONDS.toNanos(1);
    private static final double MIB = 1 << 20;
    private static final double NS_PER_S = 1e9;

    private final StoreProcess store;
    private final Optional<BlockDevice> device;
    private final long liveBytes;
    private final Consumer<String> progress;
    private final SnapshotTurnover turnover;
    private long writtenBeforeBytes;

    /** Creates a phase that reports interim results to {@code progress} every ten seconds. */
    SteadyPhase(final StoreProcess store, final Optional<BlockDevice> device, final long liveBytes, final Consumer<String> progress) {
        this.store = store;
        this.device = device;
        this.liveBytes = liveBytes;
        this.progress = progress;
        turnover = new SnapshotTurnover(store.directory().resolve("snapshots"));
    }

    /**
     * Runs the phase; call this only once. The writer is stopped during the syncs at both ends, so bytes written and bytes put cover the same puts.
     */
    void run(final long rate, final long durationNs, final ObjDoubleConsumer<String> figures) throws IOException {
        store.sync();
        writtenBeforeBytes = device.isPresent() ? device.get().writtenBytes() : 0;
        store.startSampling();
        turnover.poll();
        store.sendRequest("steady " + rate);
        final long startNs = System.nanoTime();
        long reportNs = REPORT_NS;
        for (long elapsedNs = 0; elapsedNs < durationNs; elapsedNs = System.nanoTime() - startNs) {
            if (elapsedNs >= reportNs) {
                report(elapsedNs, durationNs);
                reportNs += REPORT_NS;
            }
            store.await(Math.min(POLL_NS, durationNs - elapsedNs));
            turnover.poll();
        }
        final long writingNs = store.sendRequest("steady-stop");
        store.sync();
        if (device.isPresent()) {
            figures.accept("bytes written / bytes put", writtenPerBytePut());
        }
        final long peakBytes = store.peakDiskBytes();
        figures.accept("puts/s", store.sendRequest("steady-puts") * NS_PER_S / writingNs);
        figures.accept("keys and values, MiB", liveBytes / MIB);
        figures.accept("peak disk, MiB", peakBytes / MIB);
        figures.accept("peak disk / live", (double) peakBytes / liveBytes);
    }

    /** Returns how many times the entire set of snapshots was replaced during {@link #run}. */
    int turnovers() throws IOException {
        return turnover.poll();
    }

    private double writtenPerBytePut() throws IOException {
        return (double) (device.orElseThrow().writtenBytes() - writtenBeforeBytes) / Math.max(1, store.sendRequest("steady-bytes"));
    }

    private void report(final long elapsedNs, final long durationNs) throws IOException {
        progress.accept(String.format(
            Locale.ROOT, "%.0f of %.0f s: %,.0f puts/s, disk / live %.2f (peak %.2f)%s", elapsedNs / NS_PER_S, durationNs / NS_PER_S,
            store.sendRequest("steady-puts") * NS_PER_S / elapsedNs, (double) store.diskBytes() / liveBytes, (
            double) store.peakDiskBytes() / liveBytes,
            device.isPresent() ? String.format(Locale.ROOT, ", written / put %.2f before a sync", writtenPerBytePut()) : ""));
    }
}
