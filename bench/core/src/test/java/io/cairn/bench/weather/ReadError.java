package io.cairn.bench.weather;

import io.cairn.bench.process.Threads;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.damage.FailingVolume;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;

import static java.util.concurrent.TimeUnit.SECONDS;

/** Makes a part of the snapshot unreadable for a while, on the single node or the leader. It is more than parity repairs. No byte is damaged. */
final class ReadError implements Fault {
    /** Four times the cache, so that gets go to the disk. */
    private static final int ROWS = 1_600;
    private static final int BAD_BYTES = 512 << 10;
    private static final long OUTAGE_NS = SECONDS.toNanos(8);

    private FailingVolume volume;
    private Path snapshots;

    @Override
    public void prepare(final Setup setup) throws IOException {
        volume = new FailingVolume(Files.createDirectory(setup.directory.resolve("failing")), "xfs");
        setup.volumes.set(0, volume.mountPoint());
        snapshots = setup.dataDirectory(0).resolve("snapshots");
        // A log that still held the rows would replace the snapshot.
        setup.settings.putAll(Map.of("state.cache.size", "4m", "wal.segment.size", "4m"));
        if (setup.topology == Topology.CLUSTER) {
            setup.settings.put("cluster.preferred.leaders", "0");
        }
        setup.lengthenElectionTimeout();
    }

    @Override
    public void begin(final Deployment deployment, final Workload workload) throws IOException {
        workload.fill(deployment.store(), ROWS);
        deployment.compact();
        final Path oldest;
        try (Stream<Path> directories = Files.list(snapshots)) {
            oldest = directories.map(snapshot -> snapshot.resolve("pages.dat")).filter(file -> file.toFile().length() > 2 * BAD_BYTES).sorted()
                .findFirst().orElseThrow(() -> new IOException(snapshots + " has no large file of pages"));
        }
        volume.failSectors(oldest, BAD_BYTES, BAD_BYTES);
        // The load's few gets could miss those pages. This reader may fail, but its answers are checked.
        final KeyValueStore store = deployment.store();
        Threads.startDaemon("reader", () -> workload.readAll(store));
    }

    @Override
    public void run(final Deployment deployment) {
        Threads.sleep(OUTAGE_NS - Trial.WARM_UP_NS);
    }

    @Override
    public void end() {
        volume.recover();
    }

    @Override
    public boolean hasTakenEffect(final Setup setup) {
        return volume.hasFailedRead();
    }

    @Override
    public boolean allowsOutage() {
        return true;
    }
}
