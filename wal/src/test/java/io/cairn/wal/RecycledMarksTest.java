package io.cairn.wal;

import io.cairn.wal.io.FaultPlan;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.layout.Crc32c;
import io.cairn.wal.layout.RecordDescriptor;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Under {@code msync} the zeros of a recycled file are not fsynced, so a power loss can bring back its old marks, which look like damage. */
final class RecycledMarksTest {
    private static final Path DIR = Path.of("/log");
    private static final int LOSSES_PER_OPERATION = 200;
    /** Three entries fill a segment. Their payload is zeros, so that the old marks are often all that comes back. */
    private static final int PAYLOAD_BYTES = 1_200;

    private static WriteAheadLog open(final LogFixture fixture, final boolean isSingle) {
        return new WriteAheadLog(fixture.context().singleMember(isSingle).throttlePreparation(false).preTouchPages(0).conclude());
    }

    private static void append(final WriteAheadLog log, final LogFixture fixture, final long index) {
        final int crc = Crc32c.compute(fixture.payload, 0, PAYLOAD_BYTES);
        assertEquals(index, log.append(RecordDescriptor.COMMAND, 0, index, 1, index, crc, fixture.payload, 0, PAYLOAD_BYTES));
        log.publish();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldLeaveNoOldMarkAfterAPowerLossInTheFirstFsync(final boolean isSingle) {
        final List<SimulatedStorageIo> images = new ArrayList<>();
        final long durableIndex = 18;
        try (SimulatedStorageIo disk = new SimulatedStorageIo(1)) {
            final LogFixture fixture = new LogFixture(DIR, disk);
            try (WriteAheadLog log = open(fixture, isSingle)) {
                for (long index = 1; index <= durableIndex; index++) {
                    append(log, fixture, index);
                    log.force();
                    log.releasePrefix(index);
                }
                append(log, fixture, durableIndex + 1);
                disk.faults((number, operation, path) -> {
                    for (int i = 0; i < LOSSES_PER_OPERATION; i++) {
                        images.add(disk.afterPowerLoss(images.size()));
                    }
                    return null;
                });
                log.force();
                disk.faults(FaultPlan.NONE);
            }
        }
        assertTrue(images.size() > LOSSES_PER_OPERATION);
        for (final SimulatedStorageIo image : images) {
            try (image; WriteAheadLog log = open(new LogFixture(DIR, image), isSingle)) {
                assertTrue(log.lastIndex() >= durableIndex);
                // A member keeps a torn entry until a peer has repaired it.
                assertEquals(List.of(), WalVerifier.verify(image, DIR).findings().stream().filter(found -> isSingle || found.index() < 0).toList());
            }
        }
    }
}
