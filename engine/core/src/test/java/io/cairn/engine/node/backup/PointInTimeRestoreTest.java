package io.cairn.engine.node.backup;

import io.cairn.engine.Backup;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.node.backup.BackupRig.Source;
import io.cairn.engine.node.backup.source.DirectorySource;
import io.cairn.engine.node.backup.write.BackupWriter;
import io.cairn.snapshot.CopyThrottle;
import io.cairn.wal.io.SimulatedStorageIo;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import java.util.stream.Stream;

import static io.cairn.engine.node.backup.BackupRig.BACKUP;
import static io.cairn.engine.node.backup.BackupRig.DATA;
import static io.cairn.engine.node.backup.BackupRig.assertRefused;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A restore until an entry or a time gives the digest that the node had there, or a refusal. */
final class PointInTimeRestoreTest {
    private final BackupRig rig = new BackupRig();

    @AfterEach
    void close() {
        rig.close();
    }

    private long begin() {
        rig.launch(DATA);
        rig.put(20);
        rig.snapshot();
        return take(Source.ENGINE).index();
    }

    private Backup.Report take(final Source source) {
        return rig.take(rig.backup().includeLog(true), source);
    }

    private long restoreAt(final long timeMs) {
        return rig.verified(context -> rig.backup().restoreUntil(context, null, Instant.ofEpochMilli(timeMs)));
    }

    @ParameterizedTest
    @EnumSource(Source.class)
    @Tag("full")
    void shouldGiveTheRecordedDigestAtEveryIndex(final Source source) {
        final long first = begin();
        long last = first;
        for (int run = 0; run < 3; run++) {
            rig.put(3, 3_000);
            if (run == 1) {
                rig.snapshot();
                rig.launch(DATA);
            }
            last = rig.put(4, 3_000);
            final Backup.Report report = take(source);
            assertEquals(last, report.index());
            assertEquals(List.of(), report.gaps());
            assertTrue(report.isCurrent());
        }
        assertEquals(List.of(first + "-" + last), rig.backup().ranges().stream().map(range -> range.firstIndex() + "-" + range.lastIndex()).toList());
        LongStream.rangeClosed(first, last).forEach(rig::assertRestores);
        assertRefused("before the start", () -> rig.assertRestores(first - 1));
        assertRefused("after the end", () -> rig.assertRestores(rig.digests.lastKey() + 1));
        rig.stop();
        assertEquals(0, rig.io.openHandles());
    }

    @Test
    void shouldRestoreTheBackupOfAStoreThatWasNeverWritten() {
        rig.launch(BackupRig.DATA);
        while (rig.engine.appliedIndex() == 0) {
            rig.step();
        }
        rig.digests.put(0L, rig.engine.digest(false).value());
        rig.backup().take(BackupRig.DATA);
        assertEquals(rig.engine.appliedIndex(), rig.verified(rig.backup()::restore));
    }

    @Test
    void shouldStopAtATimeThatTheBackupCovers() {
        final long beforeMs = rig.timeMs;
        begin();
        final long good = rig.put(5);
        final long goodMs = rig.timeMs + 5;
        final long last = rig.put(5);
        rig.timeMs += 5_000;
        final long idleMs = rig.timeMs;
        take(Source.SESSION);
        assertEquals(good, restoreAt(goodMs));
        assertEquals(last, restoreAt(idleMs));
        assertRefused("after the end", () -> restoreAt(idleMs + 1));
        assertRefused("before the start", () -> restoreAt(beforeMs));
    }

    @Test
    void shouldRefuseATimeThatTheTwoClocksDisagreeOn() {
        begin();
        rig.wallErrorMs = -60_000;
        final long good = rig.put(5);
        final long goodMs = rig.timeMs + 5;
        rig.put(5);
        take(Source.ENGINE);
        assertRefused("entry " + good + " by log time", () -> restoreAt(goodMs));
    }

    @ParameterizedTest
    @EnumSource(Source.class)
    void shouldReportAGapOnceAndNotRestoreIntoIt(final Source source) {
        rig.settings.putAll(Map.of("log.trailing.entries", "0", "snapshot.incremental", "false"));
        final long first = begin();
        final long lostMs = rig.timeMs + 100;
        while (rig.engine.firstIndex() <= first + 1) {
            rig.put(20, 3_000);
            rig.snapshot();
        }
        final Backup.Report report = take(source);
        assertEquals(List.of(new Backup.Gap(first + 1, report.index() - 1)), report.gaps());
        assertRefused("in a gap", () -> rig.assertRestores(first + 1));
        assertRefused("in a gap", () -> restoreAt(lostMs));
        final long last = rig.put(3);
        assertEquals(List.of(), take(source).gaps());
        rig.assertRestores(first);
        rig.assertRestores(last - 1);
    }

    @Test
    void shouldKeepTheLogFromTheOldestSnapshotThatIsKept() {
        rig.settings.put("snapshot.incremental", "false");
        begin();
        for (int run = 0; run < 4; run++) {
            rig.put(5);
            assertEquals(List.of(), rig.take(rig.backup().includeLog(true).retain(3), Source.ENGINE).gaps());
        }
        assertEquals(2, rig.files(BACKUP, ".log").size());
        rig.assertRestores(rig.digests.lastKey() - 9);
        assertRefused("before the start", () -> rig.assertRestores(rig.digests.lastKey() - 11));
    }

    @Test
    void shouldCarryAnEntryThatIsLongerThanAMessage() {
        rig.settings.putAll(Map.of("wal.record.max", "1m", "wal.segment.size", "4m", "ingress.ring.size", "16m", "reply.ring.size", "16m"));
        begin();
        final long large = rig.put(1, 700_000);
        rig.put(1);
        take(Source.SESSION);
        rig.assertRestores(large);
        rig.settings.clear();
        assertRefused("more than wal.record.max", () -> rig.assertRestores(large));
    }

    @Test
    void shouldRollForwardFromAnEarlierSnapshotWhenTheNearestIsDamaged() {
        begin();
        final String earlier = rig.snapshot().name();
        final long last = rig.put(150);
        take(Source.ENGINE);
        rig.flipBeyondRepair(rig.files(BACKUP, "pages.dat").get(1), 4_100);
        assertRefused("pages.dat", () -> rig.assertRestores(last));
        assertEquals(last, rig.verified(context -> rig.backup().restoreUntil(context, earlier, last)));
    }

    /** A single node may have acknowledged the entries that a rollback or a power loss has taken from it. */
    @Test
    void shouldKeepEntriesThatASingleNodeHasReplaced() {
        begin();
        final long kept = rig.put(3);
        try (SimulatedStorageIo lost = rig.io.afterProcessCrash()) {
            final StorageEngine original = rig.engine;
            rig.engine = StorageEngine.launch(rig.context(lost, DATA));
            rig.put(6);
            rig.stop();
            try (DirectorySource source = new DirectorySource(lost, DATA)) {
                final BackupOptions options =
                    new BackupOptions(rig.io, BACKUP, new CopyThrottle(0, null, BACKUP), Retention.ALL, true, false, (name, done, all) -> { },
                        () -> rig.timeMs, Assertions::fail);
                new BackupWriter(options, source.open(DATA.resolve("snapshots"), false, rig.timeMs), null, null).run();
            }
            rig.engine = original;
        }
        assertRefused("the source's log is older", () -> take(Source.DIRECTORY));
        final long last = rig.digests.lastKey();
        final Map<Long, Long> acknowledged = Map.copyOf(rig.digests);
        rig.launch(DATA);
        rig.launch(DATA);
        for (final int count : new int[] {2, 10}) {
            rig.put(count);
            Stream.of(Source.DIRECTORY, Source.ENGINE).forEach(source -> assertRefused("the source's log differs", () -> take(source)));
        }
        rig.digests.clear();
        rig.digests.putAll(acknowledged);
        assertEquals(last, rig.verified(rig.backup()::restore));
        LongStream.range(kept, last).forEach(rig::assertRestores);
    }
}
