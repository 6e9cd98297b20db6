package io.cairn.snapshot.salvage;

import io.cairn.snapshot.format.FileBytes;
import io.cairn.snapshot.parity.ParityWriter;
import io.cairn.snapshot.parity.RepairingFile;
import io.cairn.wal.io.SimulatedStorageIo;
import org.agrona.collections.MutableInteger;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.util.Arrays;
import java.util.SplittableRandom;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class DamagedFileTest {
    private static final Path DIR = Path.of("/snapshot");
    private static final int BLOCK = 4096;
    private static final int BLOCKS = 128;

    /** On a real disk, every six retries take a second, during which the node answers nobody. */
    @Test
    void shouldNotRetryEveryBlockOfAnUnreadableRun() {
        final byte[] bytes = new byte[BLOCKS * BLOCK];
        new SplittableRandom(1).nextBytes(bytes);
        try (SimulatedStorageIo io = new SimulatedStorageIo(1)) {
            io.createDirectories(DIR);
            FileBytes.writeAll(io, DIR.resolve("file"), bytes);
            try (ParityWriter parity = new ParityWriter(io, DIR)) {
                parity.of("file").add(0, new UnsafeBuffer(bytes), 0, bytes.length);
                parity.of("file").end(bytes.length);
                parity.finish("name", 7);
            }
            io.damageUnreadable(DIR.resolve("file"), BLOCK, bytes.length - 2 * BLOCK);
            final MutableInteger reads = new MutableInteger();
            io.faults((number, operation, path) -> {
                reads.increment();
                return null;
            });

            final byte[] read = new byte[bytes.length];
            try (DamagedFile file = new DamagedFile(new RepairingFile.Origin(io, DIR, "name", "file", repair -> { }))) {
                file.read(0, new UnsafeBuffer(read), read.length);
            }

            Arrays.fill(bytes, BLOCK, bytes.length - BLOCK, (byte)0);
            assertArrayEquals(bytes, read);
            assertTrue(reads.get() < 8 * BLOCKS, reads + " reads");
        }
    }
}
