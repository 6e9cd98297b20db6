package io.cairn.engine.pipeline.clock;

import io.cairn.engine.pipeline.mailbox.SyncerRequests;
import io.cairn.engine.pipeline.signal.Wakeup;
import io.cairn.engine.storage.ClockFile;
import io.cairn.wal.io.MappedStorageIo;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * When the distance between log time and the wall clock is on the disk, and what waits for it.
 */
final class ClockOffsetWriterTest {
    private static final long DAY_MS = TimeUnit.DAYS.toMillis(1);

    private final SyncerRequests requests = new SyncerRequests(new Wakeup(false));
    @TempDir
    private Path parent;
    private Path dir;
    private ClockFile file;

    @BeforeEach
    void nameADirectory() {
        dir = parent.resolve("data");
        file = new ClockFile(new MappedStorageIo(), dir);
    }

    @Test
    void shouldHaveAMemberWaitWithItsFirstEntryUntilItCouldTellHowLongItWasOff() throws Exception {
        Files.createDirectory(dir);
        final ClockOffsetWriter keeper = new ClockOffsetWriter(requests, file.read());
        assertFalse(keeper.ensureStored(DAY_MS, 0));
        assertFalse(keeper.ensureStored(DAY_MS, 1));
        assertEquals(ClockFile.UNKNOWN, file.read());
        assertTrue(requests.storeClock(file));
        assertTrue(keeper.ensureStored(DAY_MS, 2));
        assertEquals(DAY_MS, file.read());
        assertTrue(new ClockOffsetWriter(requests, file.read()).ensureStored(0, 3), "what is known from before is enough");
        assertFalse(requests.storeClock(file), "it is written once");
    }

    @Test
    void shouldWriteWhatHasChangedByAQuarterOfASecond() throws Exception {
        Files.createDirectory(dir);
        final ClockOffsetWriter keeper = new ClockOffsetWriter(requests, file.read());
        keeper.onTime(ClockFile.UNKNOWN, 0);
        assertFalse(requests.storeClock(file), "nobody said what log time is");
        keeper.onTime(7, 1);
        assertTrue(requests.storeClock(file));
        keeper.onTime(256, 2);
        assertFalse(requests.storeClock(file));
        keeper.onTime(-243, 3);
        assertTrue(requests.storeClock(file));
        assertEquals(-243, file.read());
    }

    @Test
    void shouldHaveALostDistanceOffTheDiskBeforeAnythingElseCounts() throws Exception {
        Files.createDirectory(dir);
        final ClockOffsetWriter keeper = new ClockOffsetWriter(requests, file.read());
        assertFalse(keeper.ensureStored(DAY_MS, 0));
        keeper.discard();
        assertTrue(requests.storeClock(file), "it was on its way");
        assertFalse(keeper.ensureErased(1));
        assertTrue(requests.storeClock(file));
        assertTrue(keeper.ensureErased(2));
        assertEquals(ClockFile.UNKNOWN, file.read());
        assertFalse(keeper.ensureStored(7, 3), "another has to be written");
        assertTrue(requests.storeClock(file));
        assertTrue(keeper.ensureStored(7, 4));
        assertEquals(7, file.read());
        keeper.discard();
        keeper.onTime(ClockFile.UNKNOWN, 5);
        assertTrue(requests.storeClock(file), "nobody has to ask for it");
        keeper.onTime(ClockFile.UNKNOWN, 6);
        keeper.discard();
        assertTrue(keeper.ensureErased(7), "there is nothing left to forget");
    }

    @Test
    void shouldNotStopAMemberWhoseDiskRefuses() throws Exception {
        final ClockOffsetWriter keeper = new ClockOffsetWriter(requests, ClockFile.UNKNOWN);
        int tries = 0;
        while (!keeper.ensureStored(DAY_MS, 0)) {
            assertTrue(requests.storeClock(file));
            tries++;
        }
        assertEquals(5, tries, "a failure that passes is no reason to go on without");
        keeper.discard();
        assertTrue(keeper.ensureErased(0), "nothing of it was ever written");
        Files.createDirectory(dir);
        keeper.onTime(DAY_MS, TimeUnit.SECONDS.toNanos(9));
        assertFalse(requests.storeClock(file), "it is not tried all the time");
        keeper.onTime(DAY_MS, TimeUnit.SECONDS.toNanos(11));
        assertTrue(requests.storeClock(file));
        assertEquals(DAY_MS, file.read());
    }
}
