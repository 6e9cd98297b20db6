package io.cairn.wal;

import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Readers and the verifier say of a log what opening it does, and nothing of a log that is being written. */
class LogJudgementTest {
    private static final Path DIR = Path.of("/node/wal");

    @ParameterizedTest
    @EnumSource(ForceMethod.class)
    @Tag("full")
    void shouldReadWhatRecoveryKeepsAndRefuseWhatItRefuses(final ForceMethod method) {
        try (SimulatedStorageIo disk = new SimulatedStorageIo(1)) {
            final LogFixture fixture = new LogFixture(DIR, disk);
            fixture.method = method;
            fixture.open();
            for (long index = 1; index <= 150; index++) {
                fixture.appendAll(index, index, 1);
                if (index % 13 == 0) {
                    fixture.log.force();
                }
            }
            final Map<String, Integer> outcomes = new TreeMap<>();
            for (int seed = 0; seed < 300; seed++) {
                try (SimulatedStorageIo after = seed % 2 == 0 ? disk.afterPowerLoss(seed) : disk.afterProcessCrash()) {
                    damage(after, new SplittableRandom(seed));
                    outcomes.merge(compare(after, "seed " + seed), 1, Integer::sum);
                }
            }
            assertEquals(Set.of("refused", "warned", "whole"), outcomes.keySet());
            fixture.log.close();
        }
    }

    private static void damage(final SimulatedStorageIo disk, final SplittableRandom random) {
        final List<Path> files = WalInspector.segmentPaths(disk, DIR);
        final Path file = files.get(Math.max(0, files.size() - 1 - random.nextInt(3)));
        final int size = (int)disk.sizeOf(file);
        final int at = random.nextInt(random.nextInt(4) == 0 ? 100 : size);
        switch (random.nextInt(5)) {
            case 0 -> disk.damageByLoss(file);
            case 1 -> disk.damageSize(file, at);
            case 2 -> disk.damage(file, at, (byte)(disk.byteAt(file, at) ^ 1));
            default -> {
                disk.damageSize(file, at);
                disk.damageSize(file, size);
            }
        }
    }

    private static String compare(final SimulatedStorageIo disk, final String name) {
        final long operations = disk.operations();
        final boolean isVerified = WalRehearsal.verify(disk, DIR).isGood();
        final Reading read = read(disk, false);
        final Reading salvaged = read(disk, true);
        assertEquals(operations, disk.operations(), name);
        assertEquals(0, disk.openHandles(), name);
        assertNull(salvaged.refusal, name);
        assertEquals(read.lastIndex, salvaged.lastIndex, name);
        if (read.refusal != null) {
            assertFalse(isVerified, name);
            final String warning = salvaged.warnings.get(salvaged.warnings.size() - 1);
            assertTrue(warning.matches("the log is damaged: entries (from )?" + (read.lastIndex + 1) + " .*"), name);
        }

        try (WriteAheadLog log = new LogFixture(DIR, disk).open()) {
            if (read.refusal != null) {
                // Recovery does not read the records of a sealed segment, so a writer finds this damage when it replays them.
                assertEquals(read.lastIndex, lastReadable(log), name);
                assertTrue(read.lastIndex < log.lastIndex(), name);
                return "refused";
            }
            assertEquals(log.lastIndex(), read.lastIndex, name);
            final List<WalFinding> warnings = log.recovery().warnings();
            assertEquals(warnings.size(), read.warnings.size(), name);
            assertTrue(warnings.isEmpty() || !isVerified && warnings.get(0).toString().startsWith(read.warnings.get(0)), name);
            return warnings.isEmpty() ? "whole" : "warned";
        } catch (final WalException refusal) {
            assertNotNull(read.refusal, name + ": " + refusal);
            assertTrue(read.refusal.equals(refusal.getMessage()) || read.refusal.contains("but is damaged"), name + ": " + read.refusal);
            return "refused";
        }
    }

    private static long lastReadable(final WriteAheadLog log) {
        long last = 0;
        try (LogCursor cursor = log.newCursor()) {
            while (cursor.next()) {
                if (!cursor.verifyPayload()) {
                    break;
                }
                last = cursor.index();
            }
        } catch (final WalException damaged) {
            // The entry after the last one is damaged.
        }
        return last;
    }

    private static Reading read(final StorageIo io, final boolean isSalvaging) {
        try (LogReader reader = new LogReader(io, DIR).salvage(isSalvaging)) {
            try {
                reader.seek(1);
                while (reader.next()) {
                    assertEquals(LogFixture.lengthOf(reader.index()), reader.payload().capacity());
                }
                return new Reading(reader.index(), reader.warnings(), null);
            } catch (final WalException refusal) {
                return new Reading(reader.index(), reader.warnings(), refusal.getMessage());
            }
        }
    }

    /** The writer appends and fsyncs between any two reads of the judgement, so that it sees holes, rolls and renames. */
    @ParameterizedTest
    @EnumSource(ForceMethod.class)
    @Tag("full")
    void shouldRaiseNoAlarmWhileTheLogIsWritten(final ForceMethod method) {
        try (SimulatedStorageIo disk = new SimulatedStorageIo(1)) {
            final LogFixture fixture = new LogFixture(DIR, disk);
            fixture.method = method;
            fixture.open();
            final SplittableRandom random = new SplittableRandom(1);
            final Runnable write = () -> {
                for (int left = random.nextInt(3) == 0 ? random.nextInt(4) : 0; left > 0; left--) {
                    fixture.appendAll(fixture.log.lastIndex() + 1, fixture.log.lastIndex() + 1 + random.nextInt(3), 1);
                    fixture.log.force();
                }
            };
            final StorageIo interleaved = interleave(StorageIo.class, disk, write);
            int judgedCount = 0;
            for (int round = 0; round < 200; round++) {
                final long acknowledged = fixture.log.lastIndex();
                fixture.log.releasePrefix(acknowledged);
                try {
                    final JudgedLog judged = JudgedLog.of(interleaved, DIR, acknowledged);
                    assertNull(judged.refusal(), "round " + round);
                    assertEquals(List.of(), judged.warnings(), "round " + round);
                    assertTrue(judged.lastIndex() >= acknowledged, "round " + round);
                    judgedCount++;
                } catch (final StorageException renamed) {
                    assertEquals(StorageException.Kind.NOT_FOUND, renamed.kind());
                }
            }
            assertTrue(judgedCount > 190, judgedCount + " judgements");
            fixture.log.close();
        }
    }

    @Test
    void shouldStillWarnOfALostSegmentWhileTheLogGrows() {
        try (SimulatedStorageIo disk = new SimulatedStorageIo(1)) {
            final LogFixture fixture = new LogFixture(DIR, disk);
            fixture.open();
            fixture.appendAll(1, 300, 1);
            fixture.log.force();
            disk.damageByLoss(WalInspector.segmentPaths(disk, DIR).get(0));
            final StorageIo growing = interleave(StorageIo.class, disk,
                () -> fixture.appendAll(fixture.log.lastIndex() + 1, fixture.log.lastIndex() + 1, 1));

            final String warnings = JudgedLog.of(growing, DIR, 300).warnings().toString();
            assertTrue(warnings.contains("is missing"), warnings);
            fixture.log.close();
        }
    }

    /** Returns a view of a disk or file that runs {@code action} before each call. */
    private static <T> T interleave(final Class<T> type, final T target, final Runnable action) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[]{type}, (proxy, method, arguments) -> {
            action.run();
            try {
                final Object result = method.invoke(target, arguments);
                return result instanceof StorageFile file ? interleave(StorageFile.class, file, action) : result;
            } catch (final InvocationTargetException ex) {
                throw ex.getCause();
            }
        }));
    }

    private record Reading(long lastIndex, List<String> warnings, String refusal) {
    }
}
