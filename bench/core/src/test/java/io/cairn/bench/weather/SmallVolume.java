package io.cairn.bench.weather;

import io.cairn.bench.cluster.SmallDisk;

import java.io.IOException;
import java.nio.file.Path;

/** Gives each node a volume that holds little more than the load's log and a snapshot of its rows. */
final class SmallVolume implements Fault {
    private static final long SIZE_BYTES = 64 << 20;

    @Override
    public void prepare(final Setup setup) throws IOException {
        for (final Path volume : setup.volumes) {
            SmallDisk.mount(volume, SIZE_BYTES);
        }
    }

    @Override
    public boolean hasTakenEffect(final Setup setup) {
        return setup.ids().allMatch(id -> setup.dataDirectory(id).toFile().getTotalSpace() == SIZE_BYTES);
    }
}
