package io.cairn.wal.crash;

import io.cairn.wal.ForceMethod;
import io.cairn.wal.WalContext;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.io.disk.OpenVolumes;
import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.CloseHelper;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** A log while another volume's store opens and closes in its process. On a simulated disk, each directory counts as a volume. */
final class SecondVolumeTest {
    private static final Path OTHER = Path.of("/other");
    private static final int SEGMENT_BYTES = 16 << 10;

    private final OpenVolumes volumes = new OpenVolumes();
    private AutoCloseable second;

    @Test
    void shouldWriteWithSystemCallsOnlyWhileAnotherVolumeIsInUse() throws Exception {
        try (SimulatedStorageIo disk = new SimulatedStorageIo(1); WriteAheadLog log = new WriteAheadLog(context(disk).conclude())) {
            volumes.enter(disk, LogChecker.DIR);
            assertEquals(0, operationsOfAnAppend(disk, log));
            final WriteAheadLog other = new WriteAheadLog(context(disk).dir(OTHER).conclude());
            assertEquals(1, operationsOfAnAppend(disk, log));
            assertEquals(1, operationsOfAnAppend(disk, other));
            other.close();
            assertEquals(0, operationsOfAnAppend(disk, log));
        }
    }

    @Test
    void shouldKeepTheMappingWhenItWasChosen() {
        try (SimulatedStorageIo disk = new SimulatedStorageIo(1);
            WriteAheadLog chosen = new WriteAheadLog(context(disk).forceMethod(ForceMethod.MSYNC_RANGE).conclude());
            WriteAheadLog other = new WriteAheadLog(context(disk).dir(OTHER).conclude())) {
            assertEquals(0, operationsOfAnAppend(disk, chosen));
            assertEquals(1, operationsOfAnAppend(disk, other));
        }
    }

    /** It switches at one crash point in three, so also amid batches, rolls, seals, truncations and opens. */
    @ParameterizedTest
    @ValueSource(longs = {1, 2})
    @Tag("full")
    void shouldKeepForcedEntriesWhenPowerFailsAroundSwitches(final long seed) {
        final CrashRun run = new CrashRun("switch", seed, ForceMethod.MSYNC_RANGE, SEGMENT_BYTES, true).sharing(volumes);
        if (seed > 1) {
            run.drawingSettings();
        }
        run.atEachCrashPoint(() -> {
            if (run.random().nextInt(3) > 0) {
                return;
            }
            CloseHelper.close(second);
            second = second == null ? volumes.enter(run.disk(), OTHER) : null;
        });
        run.open().appendBatch(30, 1_500).force().anythingElse(8).close();
    }

    private WalContext context(final SimulatedStorageIo disk) {
        return new WalContext().dir(LogChecker.DIR).storageIo(disk).volumes(volumes).segmentBytes(SEGMENT_BYTES).acknowledgesUnforced(true);
    }

    private static long operationsOfAnAppend(final SimulatedStorageIo disk, final WriteAheadLog log) {
        final long before = disk.operations();
        final long index = log.lastIndex() + 1;
        assertEquals(index, log.append(RecordDescriptor.COMMAND, 0, index, 1, 0, 0, new UnsafeBuffer(new byte[0]), 0, 0));
        log.publish();
        return disk.operations() - before;
    }
}
