package io.cairn.bench.weather;

import io.cairn.bench.process.Threads;

import java.io.IOException;

import static java.util.concurrent.TimeUnit.SECONDS;

/** Upgrades a release's members to today's jars on busy cores. The client stays that of the release. */
final class RollingUpgrade implements Fault {
    /** Long enough for the cluster to raise its feature level under load. */
    private static final long UPGRADED_NS = SECONDS.toNanos(3);

    private final BusyCores busyCores = new BusyCores();

    @Override
    public void begin(final Deployment deployment, final Workload workload) throws IOException {
        busyCores.begin(deployment, workload);
    }

    @Override
    public void run(final Deployment deployment) throws IOException {
        ((ThreeMembers) deployment).upgrade();
        Threads.sleep(UPGRADED_NS);
    }

    @Override
    public void end() {
        busyCores.end();
    }

    @Override
    public boolean hasTakenEffect(final Setup setup) {
        return busyCores.hasTakenEffect(setup);
    }
}
