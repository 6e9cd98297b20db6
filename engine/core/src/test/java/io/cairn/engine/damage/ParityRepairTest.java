package io.cairn.engine.damage;

import io.cairn.engine.Backup;
import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.fixture.MemoryDirectory;
import io.cairn.engine.replay.LogReplay;
import io.cairn.engine.replay.LogReplayContext;
import io.cairn.engine.status.CounterSample;
import io.cairn.engine.status.CountersView;
import io.cairn.engine.status.EngineCounter;
import io.cairn.snapshot.catalog.SnapshotVerifier;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.StorageIo;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Damages each real file of a snapshot in each way that its parity must repair, in a running store, a stopped one, a checkpoint and a backup. There
 * is neither a fallback nor a log that could stand in. The full tier runs a quarter of the combinations; {@code -Dcairn.parity.seeds=N} runs all of
 * them at N places each.
 */
@Tag("full")
@Timeout(120)
final class ParityRepairTest {
    private static final int SEEDS = Integer.getInteger("cairn.parity.seeds", 0);
    private static final List<String> FILES = List.of("MANIFEST", "pages.dat", "pages.idx", "PARITY", "machine/blob", "machine.idx");
    private static final int RUN_MAX = 64 << 10;
    private static final int ROWS = 4000;

    @TempDir(factory = MemoryDirectory.class)
    Path dir;

    private final BadSectors sectors = new BadSectors();
    private final AtomicInteger blobsRead = new AtomicInteger();
    private final AtomicLong skippedNs = new AtomicLong();
    private StorageIo io = new MappedStorageIo();
    private boolean hasBlob;
    private String snapshot;

    private enum Place {
        RUNNING, STOPPED, CHECKPOINT, BACKUP
    }

    private enum Kind {
        FLIPPED, ZEROED, UNREADABLE, CUT_OFF
    }

    static List<Arguments> cases() {
        final List<Arguments> cases = new ArrayList<>();
        for (final Place place : Place.values()) {
            for (final String file : FILES) {
                for (final Kind kind : Kind.values()) {
                    final boolean isInSample = (place.ordinal() + FILES.indexOf(file) + kind.ordinal()) % Kind.values().length == 0;
                    IntStream.range(0, Math.max(SEEDS, isInSample ? 1 : 0)).forEach(i -> cases.add(Arguments.of(place, file, kind, cases.size())));
                }
            }
        }
        return cases;
    }

    private EngineContext context(final String name) {
        final EngineContext context = new EngineContext().dataDirectory(dir.resolve(name)).storageIo(io).profile("small").set("durability", "os")
            .clocks(() -> System.currentTimeMillis() + skippedNs.get() / 1_000_000, () -> System.nanoTime() + skippedNs.get())
            .set("state.cache.size", "1m").set("snapshot.trigger.interval", "0")
            .set("snapshot.rate", "0").set("snapshot.trigger.ratio", "0");
        return hasBlob ? context.stateMachine("blob", () -> new BlobMachine(blobsRead::incrementAndGet)) : context;
    }

    private static byte[] key(final int row) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(row).array();
    }

    private static byte[] value(final int row) {
        final byte[] value = new byte[900];
        new SplittableRandom(row).nextBytes(value);
        return value;
    }

    private StorageEngine create() {
        final StorageEngine engine = StorageEngine.launch(context("live"));
        if (!hasBlob) {
            try (KeyValueStore store = engine.keyValueStore()) {
                IntStream.range(0, ROWS).forEach(row -> store.put(key(row), value(row)));
            }
        }
        engine.compact().join();
        assertTrue(hasBlob || engine.firstIndex() > 1);
        final List<String> names = new SnapshotVerifier(io).names(dir.resolve("live/snapshots"));
        assertEquals(1, names.size(), names::toString);
        snapshot = names.get(0);
        return engine;
    }

    private void damage(final Path file, final Kind kind, final int lengthMax, final SplittableRandom random) throws IOException {
        final byte[] bytes = Files.readAllBytes(file);
        final int longest = Math.min(lengthMax, bytes.length);
        final int length = lengthMax > RUN_MAX || random.nextBoolean() ? longest : 1 + random.nextInt(longest);
        int from = random.nextInt(bytes.length - length + 1);
        while (from > 0 && bytes[from] == 0) {
            from--;
        }
        try (RandomAccessFile out = new RandomAccessFile(file.toFile(), "rw")) {
            out.seek(from);
            IntStream.range(from, from + length).forEach(at -> bytes[at] = kind == Kind.FLIPPED ? (byte)~bytes[at] : 0);
            if (kind == Kind.CUT_OFF) {
                out.setLength(bytes.length - length);
            } else {
                out.write(bytes, from, length);
            }
        }
        if (kind == Kind.UNREADABLE) {
            sectors.add(file, from, from + length, dir.resolve("inode"));
        }
    }

    private static void readRows(final KeyValueStore opened) {
        try (opened) {
            IntStream.range(0, ROWS).forEach(row -> assertArrayEquals(value(row), opened.get(key(row))));
        }
    }

    private void readOnly(final String name) throws IOException {
        if (hasBlob) {
            final int before = blobsRead.get();
            LogReplay.open(new LogReplayContext().dataDirectory(dir.resolve(name)).storageIo(io).from(LogReplayContext.FROM_LATEST)
                .stateMachine(() -> new BlobMachine(blobsRead::incrementAndGet))).close();
            assertEquals(before + 1, blobsRead.get());
        } else {
            final KeyValueStore store = Cairn.openReadOnly(context(name));
            assertEquals(ROWS, store.exportTo(OutputStream.nullOutputStream()).rows());
            readRows(store);
        }
    }

    /** Reads everything, lets the default scrub run, and requires intact files while the store is still open. */
    private void readAndHeal(final StorageEngine engine, final String name, final int repairs) {
        try (engine) {
            if (!hasBlob) {
                readRows(engine.keyValueStore());
            }
            skippedNs.addAndGet(TimeUnit.DAYS.toNanos(8));
            while (counter(name, EngineCounter.SCRUBS) == 0) {
                assertFalse(Thread.interrupted(), "the scrub has not ended");
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10));
            }
            assertEquals(0, EngineInternals.storage(engine).snapshots().errorCount());
            assertEquals(repairs, counter(name, EngineCounter.SNAPSHOT_REPAIRS));
            assertTrue(isClean(name + "/snapshots"));
        }
    }

    private long counter(final String name, final EngineCounter counter) {
        try (CountersView view = CountersView.open(dir.resolve(name).resolve("counters.dat"))) {
            return view.samples().stream().filter(sample -> counter == sample.counter()).mapToLong(CounterSample::value).sum();
        }
    }

    private boolean isClean(final String snapshots) {
        final SnapshotVerifier verifier = new SnapshotVerifier(io);
        return verifier.verify(dir.resolve(snapshots), snapshot).isEmpty() && verifier.hasIntactParity(dir.resolve(snapshots), snapshot);
    }

    @ParameterizedTest
    @MethodSource("cases")
    void shouldReadEverythingAndThenVerifyClean(final Place place, final String file, final Kind kind, final int seed) throws IOException {
        hasBlob = file.startsWith("machine");
        io = kind == Kind.UNREADABLE ? sectors.io : io;
        final int repairs = "PARITY".equals(file) ? 0 : 1;
        final String name = place == Place.CHECKPOINT ? "checkpoint" : place == Place.BACKUP ? "backup" : "live";
        final String snapshots = place == Place.BACKUP ? name : name + "/snapshots";
        final Backup backup = EngineInternals.newBackup(io, dir.resolve("backup"));
        final StorageEngine engine = create();
        if (place == Place.CHECKPOINT) {
            engine.checkpoint(dir.resolve(name)).join();
        }
        if (place != Place.RUNNING) {
            engine.close();
        }
        if (place == Place.BACKUP) {
            backup.take(dir.resolve("live"));
        }
        assertTrue(isClean(snapshots));
        damage(dir.resolve(snapshots).resolve(snapshot).resolve(file), kind, RUN_MAX, new SplittableRandom(seed));
        assertFalse(isClean(snapshots));

        if (place == Place.RUNNING) {
            readAndHeal(engine, name, repairs);
            readOnly(name);
        } else if (place == Place.BACKUP) {
            assertEquals(repairs, backup.verify().size());
            readOnly(name);
            backup.restore(context("restored"));
            readAndHeal(StorageEngine.launch(context("restored")), "restored", 0);
            backup.take(dir.resolve("live"));
            assertTrue(isClean(snapshots));
        } else {
            readOnly(name);
            backup.take(dir.resolve(name));
            assertTrue(isClean("backup"));
            assertFalse(isClean(snapshots), "a reader changes nothing");
            readAndHeal(StorageEngine.launch(context(name)), name, repairs);
        }
    }

    @Test
    void shouldReplaceWhatAShortRunHasRepairedWhenItCloses() throws IOException {
        create().close();
        damage(dir.resolve("live/snapshots").resolve(snapshot).resolve("pages.dat"), Kind.CUT_OFF, RUN_MAX, new SplittableRandom(1));
        StorageEngine.launch(context("live").set("snapshot.rate", "64k")).close();
        assertTrue(isClean("live/snapshots"));
    }

    @ParameterizedTest
    @EnumSource(Kind.class)
    void shouldRefuseDamageBeyondTheParity(final Kind kind) throws IOException {
        io = kind == Kind.UNREADABLE ? sectors.io : io;
        final Backup backup = EngineInternals.newBackup(io, dir.resolve("backup"));
        create().close();
        backup.take(dir.resolve("live"));
        damage(dir.resolve("backup").resolve(snapshot).resolve("pages.dat"), kind, 4 * RUN_MAX, new SplittableRandom(1));
        assertRefused(() -> backup.restore(context("restored")));
        Files.deleteIfExists(dir.resolve("inode"));
        damage(dir.resolve("live/snapshots").resolve(snapshot).resolve("pages.dat"), kind, 4 * RUN_MAX, new SplittableRandom(2));
        assertRefused(() -> readRows(Cairn.openReadOnly(context("live"))));
        assertRefused(() -> {
            final Cairn store = Cairn.open(context("live"));
            final RuntimeException refusal = assertThrows(RuntimeException.class, () -> readRows(store));
            throw store.engine().failure() == null ? refusal : new IllegalStateException(store.engine().failure());
        });
    }

    /** A store that still has its list of tables opens, and refuses only the reads of lost rows. */
    private static void assertRefused(final Runnable action) {
        final RuntimeException refusal = assertThrows(RuntimeException.class, action::run);
        final boolean isRowLost = refusal instanceof KeyValueException read && read.status() == ReplyStatus.DAMAGED;
        assertTrue(isRowLost || refusal.getMessage().contains("pages.dat"), refusal::toString);
    }
}
