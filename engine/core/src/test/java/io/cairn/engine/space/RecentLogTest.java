package io.cairn.engine.space;

import io.cairn.engine.Backup;
import io.cairn.engine.Cairn;
import io.cairn.engine.ChangeStream;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineContext;
import io.cairn.engine.KeyValueChanges;
import io.cairn.engine.client.KeyValueChange;
import io.cairn.engine.fixture.Members;
import io.cairn.wal.io.SimulatedStorageIo;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

import static io.cairn.engine.fixture.VolumeRig.DATA;
import static io.cairn.engine.fixture.VolumeRig.key;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** With the default retention, subscribers and backups that are almost 16 MiB behind continue after whatever a node does by itself. */
@Tag("full")
@Timeout(120)
final class RecentLogTest {
    private static final byte[] VALUE = new byte[32 << 10];
    private static final int OLD_ROWS = 800;
    private static final int RECENT_ROWS = 500;

    @TempDir
    private Path dir;
    private long resumeIndex;

    private Cairn open(final String idleTime) {
        return Cairn.open(new EngineContext().dataDirectory(dir.resolve("data")).set("durability", "os").set("snapshot.trigger.idle", idleTime));
    }

    private Backup.Report backUp() {
        final Backup backup = new Backup(dir.resolve("backup")).includeLog(true).rateBytesPerSecond(0);
        backup.take(dir.resolve("data"));
        return backup.report();
    }

    private void writeOldRows(final Cairn store) {
        for (int row = 0; row < OLD_ROWS; row++) {
            store.put(key(row), VALUE);
        }
        resumeIndex = store.engine().appliedIndex() + 1;
    }

    /** Only the outcome files tell that the first command had no effect. */
    private static void writeRecentRows(final Cairn store) {
        assertFalse(store.compareAndSet(key(0), key(1), key(2)));
        for (int row = OLD_ROWS; row < OLD_ROWS + RECENT_ROWS; row++) {
            store.put(key(row), VALUE);
        }
    }

    private void assertResumes(final Cairn store) {
        assertTrue(store.engine().firstIndex() > 1, "the older log is deleted");
        final List<KeyValueChange.Kind> kinds = new ArrayList<>();
        final KeyValueChanges handler = new KeyValueChanges(change -> kinds.add(change.kind()));
        try (ChangeStream changes = store.engine().subscribe(resumeIndex).requireHistory(store.engine().historyId())) {
            while (changes.nextIndex() <= store.engine().appliedIndex()) {
                assertTrue(changes.poll(handler, 100, Duration.ofMillis(10)) >= 0, () -> "the log starts at " + store.engine().firstIndex());
            }
        }
        assertEquals(RECENT_ROWS, kinds.stream().filter(KeyValueChange.Kind.PUT::equals).count());
    }

    @Test
    void shouldKeepItAcrossRestartsAndIdlenessUntilAUserCompacts() {
        try (Cairn store = open("0")) {
            writeOldRows(store);
        }
        backUp();
        try (Cairn store = open("0")) {
            writeRecentRows(store);
        }
        try (Cairn store = open("50ms")) {
            Members.await(() -> store.engine().firstIndex() > OLD_ROWS / 2 && EngineAccess.log(store.engine()).allocator().isTrimmed());
            assertResumes(store);
        }
        assertEquals(List.of(), backUp().gaps());
        try (Cairn store = open("0")) {
            assertResumes(store);
            store.engine().compact().join();
            assertTrue(store.engine().firstIndex() > resumeIndex + RECENT_ROWS / 2);
        }
    }

    @Test
    void shouldKeepOnlyAShareOfASmallVolume() {
        final long volumeBytes = 256 << 20;
        final AtomicLong nowMs = new AtomicLong(1);
        try (SimulatedStorageIo disk = new SimulatedStorageIo(1).capacityBytes(volumeBytes)) {
            final EngineContext context = new EngineContext().dataDirectory(DATA).storageIo(disk).handDriven(1)
                .clocks(nowMs::get, () -> nowMs.get() * 1_000_000).set("threading.mode", "invoker").set("durability", "os")
                .set("wal.segment.size", "1m").set("wal.record.max", "64k").set("snapshot.trigger.idle", "1s");
            try (Cairn store = Cairn.open(context)) {
                for (int i = 0; i < RECENT_ROWS; i++) {
                    store.put(key(0), VALUE);
                }
                resumeIndex = store.engine().appliedIndex() + 1;
                while (nowMs.addAndGet(10) < 30_000) {
                    store.engine().doWork();
                }
                final long keptBytes = (resumeIndex - store.engine().firstIndex()) * VALUE.length;
                assertTrue(keptBytes > volumeBytes / 100 && keptBytes < volumeBytes / 32, () -> keptBytes + " bytes of log");
            }
        }
    }

    @Test
    void shouldKeepItWhenIdle() {
        try (Cairn store = open("200ms")) {
            writeOldRows(store);
            writeRecentRows(store);
            Members.await(() -> store.engine().firstIndex() > OLD_ROWS / 2 && EngineAccess.log(store.engine()).allocator().isTrimmed());
            assertResumes(store);
        }
    }

    @Test
    void shouldKeepItInTheCompactionAfterALargeDelete() {
        try (Cairn store = open("600s")) {
            writeOldRows(store);
            writeRecentRows(store);
            store.engine().takeSnapshot().join();
            store.deleteRange(key(0), key(Integer.MAX_VALUE));
            Members.await(() -> store.engine().compactionStatus().diskBytes() < store.engine().compactionStatus().diskBytesBefore());
            assertResumes(store);
        }
    }
}
