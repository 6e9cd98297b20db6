package io.cairn.engine.space;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineContext;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.CompactionStatus;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.TimeToLive;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.status.CountersView;
import io.cairn.engine.status.EngineCounter;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Disk use follows the live data, and a restart replays little. */
@Tag("full")
final class DiskSpaceTest {
    private static final long MIB = 1 << 20;
    private static final int VALUE_BYTES = 512;
    private static final int KEYS_PER_MIB = (int)(MIB / VALUE_BYTES);
    private static final int BATCH_KEYS = 256;

    @TempDir
    private Path dir;

    /** No snapshot unless a test asks for one or switches a trigger on. */
    private EngineContext context() {
        return new EngineContext().dataDirectory(dir.resolve("data")).profile("small").set("durability", "os").set("wal.segment.size", "4m")
            .set("log.trailing.bytes.max", "4m").set("snapshot.trigger.ratio", "0");
    }

    private static byte[] key(final long number) {
        return ByteBuffer.allocate(Long.BYTES).putLong(number).array();
    }

    /** Incompressible. */
    private static byte[] value(final long seed) {
        final byte[] value = new byte[VALUE_BYTES];
        new SplittableRandom(seed).nextBytes(value);
        return value;
    }

    /** Writes some mebibytes, going round in a state of a given size. */
    private static void write(final StorageEngine engine, final int mebibytes, final int stateMebibytes) {
        try (KeyValueStore store = engine.keyValueStore()) {
            for (int first = 0; first < mebibytes * KEYS_PER_MIB; first += BATCH_KEYS) {
                final WriteBatch batch = new WriteBatch();
                for (int i = first; i < first + BATCH_KEYS; i++) {
                    batch.put(0, key(i % (stateMebibytes * KEYS_PER_MIB)), value(i), TimeToLive.NONE);
                }
                store.write(batch);
            }
        }
    }

    private static void keepOneMebibyte(final StorageEngine engine) {
        try (KeyValueStore store = engine.keyValueStore()) {
            store.deleteRange(key(KEYS_PER_MIB), key(Long.MAX_VALUE));
        }
    }

    /** A file that the running node renames or deletes meanwhile counts as empty, where {@code Files.walk} would throw. */
    private static long bytes(final Path path) {
        final String[] names = path.toFile().list();
        return names == null ? path.toFile().length() : Stream.of(names).mapToLong(name -> bytes(path.resolve(name))).sum();
    }

    private long counter(final EngineCounter counter) {
        try (CountersView view = CountersView.open(dir.resolve("data/counters.dat"))) {
            return view.samples().stream().filter(sample -> sample.counter() == counter).findFirst().orElseThrow().value();
        }
    }

    @Test
    void shouldBoundTheTrailingLogByBytes() {
        try (StorageEngine engine = StorageEngine.launch(context())) {
            write(engine, 24, 1);
            engine.takeSnapshot().join();
            write(engine, 1, 1);
            engine.takeSnapshot().join();
            Members.await(() -> EngineAccess.log(engine).sizeBytes() <= 12 * MIB);
            assertTrue(EngineAccess.log(engine).sizeBytes() > 4 * MIB, "the trailing bytes stay");
        }
    }

    @Test
    void shouldReleaseTheTrailingLogWhenTheNextSnapshotBegins() {
        final long digest;
        try (StorageEngine engine = StorageEngine.launch(context().set("snapshot.fallback", "false"))) {
            write(engine, 10, 1);
            engine.takeSnapshot().join();
        }
        try (StorageEngine engine = StorageEngine.launch(context().set("snapshot.fallback", "false").set("snapshot.rate", "64k"))) {
            final long coveredIndex = EngineAccess.snapshots(engine).newestIndex();
            write(engine, 10, 10);
            assertTrue(EngineAccess.log(engine).sizeBytesBefore(coveredIndex) > 0);

            engine.takeSnapshot();

            Members.await(() -> EngineAccess.log(engine).sizeBytesBefore(coveredIndex) == 0);
            assertEquals(coveredIndex, EngineAccess.snapshots(engine).newestIndex());
            digest = engine.digest(false).value();
        }
        try (StorageEngine engine = StorageEngine.launch(context())) {
            assertEquals(digest, engine.digest(false).value());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldKeepOnlyLivePagesAfterACompaction(final boolean hasFallback) throws Exception {
        final long digest;
        try (StorageEngine engine = StorageEngine.launch(context().set("snapshot.fallback", Boolean.toString(hasFallback)))) {
            write(engine, 20, 20);
            engine.takeSnapshot().join();
            keepOneMebibyte(engine);
            final CompactionStatus result = engine.compact().get(1, TimeUnit.MINUTES);
            assertEquals(result, engine.compactionStatus());
            assertTrue(result.diskBytesBefore() > 24 * MIB && result.diskBytes() < 16 * MIB, result::toString);
            assertEquals(hasFallback ? 2 : 1, EngineAccess.snapshots(engine).list().size());
            assertTrue(bytes(dir.resolve("data/snapshots")) < (hasFallback ? 4 : 2) * MIB);
            assertTrue(bytes(dir.resolve("data/wal")) < 17 * MIB, "at most three segments, and one that is prepared");
            assertEquals(0, engine.compact().get(1, TimeUnit.MINUTES).writtenBytes(), "there is nothing more to gain");
            engine.backup(dir.resolve("backup")).get(1, TimeUnit.MINUTES);
            assertTrue(bytes(dir.resolve("backup")) < 2 * MIB);
            digest = engine.digest(false).value();
            assertEquals(0, engine.errorCount());
        }
        assertTrue(counter(EngineCounter.WRITE_AMPLIFICATION_PERCENT) > 150);
        assertTrue(counter(EngineCounter.SPACE_AMPLIFICATION_PERCENT) > 100);
        try (StorageEngine engine = StorageEngine.launch(context())) {
            assertEquals(digest, engine.digest(false).value());
        }
    }

    @Test
    void shouldStartSmallAndShrinkTheLogInACompaction() throws Exception {
        final EngineContext defaults = new EngineContext().dataDirectory(dir.resolve("data")).set("durability", "os");
        final long digest;
        try (StorageEngine engine = StorageEngine.launch(defaults)) {
            write(engine, 1, 1);
            assertTrue(bytes(dir.resolve("data")) <= 16 * MIB);
            write(engine, 60, 1);
            engine.compact().get(1, TimeUnit.MINUTES);
            assertTrue(EngineAccess.log(engine).diskBytes() < 7 * MIB, () -> EngineAccess.log(engine).diskBytes() + " bytes");
            digest = engine.digest(false).value();
            engine.backup(dir.resolve("backup")).get(1, TimeUnit.MINUTES);
        }
        try (StorageEngine engine = StorageEngine.launch(context())) {
            assertEquals(digest, engine.digest(false).value());
        }
    }

    @Test
    void shouldFailACompactionThatTheCloseCutsShort() {
        final StorageEngine engine = StorageEngine.launch(context().set("snapshot.rate", "64k"));
        final CompletableFuture<CompactionStatus> compaction;
        try (engine) {
            write(engine, 8, 8);
            compaction = engine.compact();
        }
        assertTrue(assertThrows(CompletionException.class, compaction::join).getMessage().contains("closed"));
        assertTrue(assertThrows(CompletionException.class, () -> engine.compact().join()).getMessage().contains("closed"));
    }

    @Test
    void shouldGiveDiskBackWhenIdle() {
        try (StorageEngine engine = StorageEngine.launch(context().set("snapshot.trigger.idle", "200ms"))) {
            write(engine, 24, 24);
            Members.await(() -> EngineAccess.snapshots(engine).liveBytes() > 20 * MIB);
            keepOneMebibyte(engine);
            Members.await(() -> EngineAccess.snapshots(engine).allBytes() < 4 * MIB && EngineAccess.log(engine).sizeBytes() <= 16 * MIB);
            assertEquals(0, engine.errorCount());
        }
    }

    @Test
    void shouldLeaveNothingToReplayAfterAClose() {
        final long appliedIndex;
        try (StorageEngine engine = StorageEngine.launch(context().set("snapshot.close.timeout", "60s").set("snapshot.rate", "64k"))) {
            write(engine, 8, 8);
            appliedIndex = engine.appliedIndex();
        }
        try (StorageEngine engine = StorageEngine.launch(context().set("snapshot.close.timeout", "60s"))) {
            assertTrue(EngineInternals.storage(engine).appliedIndex() >= appliedIndex);
            write(engine, 1, 1);
        }
        try (StorageEngine engine = StorageEngine.launch(context())) {
            assertEquals(1, EngineAccess.snapshots(engine).list().size(), "one mebibyte of log is not worth a snapshot");
        }
    }

    @Test
    void shouldTakeASnapshotAtCloseWhenLittleLogHasChangedManyPages() {
        final long appliedIndex;
        try (StorageEngine engine = StorageEngine.launch(context().set("snapshot.close.timeout", "60s").set("state.cache.size", "128m"));
            KeyValueStore store = engine.keyValueStore()) {
            write(engine, 12, 12);
            engine.takeSnapshot().join();
            for (int number = 0; number < 12 * KEYS_PER_MIB; number += 8) {
                store.put(key(number), new byte[1]);
            }
            appliedIndex = engine.appliedIndex();
            assertTrue(EngineAccess.snapshots(engine).newestIndex() < appliedIndex - 3_000);
        }
        try (StorageEngine engine = StorageEngine.launch(context())) {
            assertTrue(EngineAccess.snapshots(engine).newestIndex() >= appliedIndex);
        }
    }

    @Test
    void shouldReplayTheLogWhenTheLastSnapshotTakesTooLong() {
        final long digest;
        try (StorageEngine engine = StorageEngine.launch(context().set("snapshot.close.timeout", "1ms"))) {
            write(engine, 16, 16);
            digest = engine.digest(false).value();
        }
        try (StorageEngine engine = StorageEngine.launch(context())) {
            assertEquals(digest, engine.digest(false).value());
        }
    }

    /** At this rate, storing that much would take a minute. */
    @Test
    void shouldExceedTheRateToKeepTheReplayShort() {
        try (StorageEngine engine = StorageEngine.launch(context().set("snapshot.trigger.replay", "10ms").set("snapshot.rate", "64k"))) {
            for (int round = 0; round < 50 && EngineAccess.snapshots(engine).liveBytes() <= 3 * MIB; round++) {
                write(engine, 8, 8);
            }
            assertTrue(EngineAccess.snapshots(engine).liveBytes() > 3 * MIB);
        }
    }
}
