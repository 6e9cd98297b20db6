package io.cairn.wal;

import io.cairn.wal.io.SimulatedStorageIo;
import org.junit.jupiter.api.Test;

import java.nio.file.Path;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** How a reader beside a writer confirms the end of the log. */
final class RunningLogTest {
    private static final Path DIR = Path.of("/wal");
    private static final int SEEDS = 20;
    private static final int LAST_INDEX = 120;

    /** Returns how many of the power losses after the read have kept every entry. The entries span two segments, of which the last has no name. */
    private static int survivals(final boolean acknowledgesUnforced) {
        try (SimulatedStorageIo disk = new SimulatedStorageIo(1)) {
            final LogFixture fixture = new LogFixture(DIR, disk);
            try (WriteAheadLog log = new WriteAheadLog(fixture.context().acknowledgesUnforced(acknowledgesUnforced).conclude())) {
                fixture.log = log;
                fixture.appendAll(1, 10, 1);
                log.force();
                fixture.appendAll(11, LAST_INDEX, 1);
                try (LogReader reader = new LogReader(disk, DIR).besideWriter()) {
                    reader.seek(1);
                    while (reader.next()) {
                        assertEquals(LogFixture.lengthOf(reader.index()), reader.payload().capacity());
                    }
                    assertEquals(LAST_INDEX, reader.index());
                }
                int count = 0;
                for (int seed = 0; seed < SEEDS; seed++) {
                    try (SimulatedStorageIo crashed = disk.afterPowerLoss(seed); WriteAheadLog recovered = new LogFixture(DIR, crashed).open()) {
                        count += recovered.lastIndex() == LAST_INDEX ? 1 : 0;
                    }
                }
                return count;
            }
        }
    }

    @Test
    void shouldReadNothingThatAPowerLossUndoesIfTheWriterPromisesDurability() {
        assertEquals(SEEDS, survivals(false));
    }

    @Test
    void shouldRefuseAnEndOnlyIfTheEntryAfterItWasCompactedOrDurable() {
        try (SimulatedStorageIo disk = new SimulatedStorageIo(1)) {
            final LogFixture fixture = new LogFixture(DIR, disk);
            try (WriteAheadLog log = fixture.open()) {
                fixture.appendAll(1, LAST_INDEX, 1);
                log.force();
                final JudgedLog judged = JudgedLog.of(disk, DIR, 0);
                final RunningLog running = new RunningLog(disk, DIR);
                assertThrows(WalException.class, () -> running.checkEnd(judged, LAST_INDEX + 1));
                fixture.appendAll(LAST_INDEX + 1, 3 * LAST_INDEX, 1);
                log.force();
                log.releasePrefix(LAST_INDEX);
                assertTrue(log.firstIndex() > 1);
                running.checkEnd(judged, LAST_INDEX);
                log.releasePrefix(3 * LAST_INDEX);
                assertThrows(WalException.class, () -> running.checkEnd(judged, LAST_INDEX));
            }
        }
    }

    @Test
    void shouldFsyncNothingForAWriterThatAcknowledgesBeforeItsFsync() {
        assertTrue(survivals(true) < SEEDS);
    }
}
