package io.cairn.bench.weather;

import io.cairn.bench.torture.DiskStalls;

import java.io.IOException;
import java.nio.file.Path;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

/** Adds 400 ms to every sync. The members inherit the preloaded library from the trial, so one marker file serves all. */
final class SlowSyncs implements Fault {
    private static final long DELAY_NS = MILLISECONDS.toNanos(400);

    private DiskStalls stalls;
    private long delayedCount;

    @Override
    public void wrap(final ProcessBuilder trial, final Path directory) throws IOException {
        trial.environment().putAll(DiskStalls.compile(directory).delayingEnvironment(0, DELAY_NS));
    }

    @Override
    public void prepare(final Setup setup) {
        setup.lengthenElectionTimeout();
    }

    @Override
    public void begin(final Deployment deployment, final Workload workload) {
        stalls = new DiskStalls(Path.of(System.getenv("LD_PRELOAD")));
        stalls.stall(0, true);
    }

    @Override
    public void end() {
        delayedCount = stalls.heldCount(0);
        stalls.stall(0, false);
    }

    @Override
    public boolean hasTakenEffect(final Setup setup) {
        return delayedCount > 0;
    }
}
