package io.cairn.bench.weather;

import io.cairn.bench.cluster.SmallDisk;

import java.io.IOException;
import java.nio.file.Path;

/** Limits the trial's {@code /dev/shm} to Docker's default. */
final class SmallSharedMemory implements Fault {
    private static final Path DIRECTORY = Path.of("/dev/shm");
    private static final long SIZE_BYTES = 64 << 20;

    @Override
    public void prepare(final Setup setup) throws IOException {
        SmallDisk.mount(DIRECTORY, SIZE_BYTES);
    }

    @Override
    public boolean hasTakenEffect(final Setup setup) {
        return DIRECTORY.toFile().getTotalSpace() == SIZE_BYTES;
    }
}
