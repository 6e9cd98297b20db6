package io.cairn.engine.damage;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.fixture.HandDrivenCluster;
import io.cairn.engine.fixture.MemoryDirectory;
import io.cairn.snapshot.store.SnapshotDamage.Recheck;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** More of a node's only snapshot is unreadable than its parity repairs, and then the error passes. No node is restarted to recover. */
@Tag("full")
@Timeout(120)
final class UnreadablePagesTest {
    private static final int ROWS = 400;
    private static final int BAD_FROM = 170 << 10;
    private static final int BAD_TO = 310 << 10;

    @TempDir(factory = MemoryDirectory.class)
    private Path dir;
    private final List<BadSectors> disks = new ArrayList<>();
    private HandDrivenCluster cluster;

    @AfterEach
    void close() {
        final Throwable failure = node().failure();
        cluster.close();
        if (failure != null) {
            throw new AssertionError("the node has stopped", failure);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldRefuseWritesOnlyWhileTheErrorLasts(final boolean isMember) throws IOException {
        create(1);
        fill(isMember ? cluster.launch(0) : cluster.launchAlone(0));
        try (KeyValueStore store = node().keyValueStore()) {
            for (int round = 0; round < 2; round++) {
                store.put(key(-1), value(round));
                fail(0, BAD_FROM, BAD_TO);
                assertTrue(refusals(row -> assertArrayEquals(value(row), store.get(key(row)))) > 0);
                for (int second = 0; second < 40; second += 4) {
                    cluster.advance(4_000);
                    IntStream.range(0, 20).forEach(i -> cluster.cycle());
                    assertEquals(ReplyStatus.DAMAGED, assertThrows(KeyValueException.class, () -> store.put(key(-1), value(9))).status());
                }
                try (KeyValueStore pinned = store.pin()) {
                    recover();
                    refusals(row -> assertArrayEquals(value(row), pinned.get(key(row))));
                }
                assertArrayEquals(value(round), store.get(key(-1)));
                assertWhole(store);
            }
        }
    }

    @Test
    void shouldNotRecoverWhileALaterSliceOfTheSnapshotIsUnreadable() throws IOException {
        create(1).launchAlone(0);
        await(node()::isLeader);
        try (KeyValueStore store = node().keyValueStore()) {
            IntStream.range(0, 4 * ROWS).forEach(row -> store.put(key(row), value(row)));
            compact(node());
            fail(0, BAD_FROM + (1 << 20), BAD_TO + (1 << 20));
            assertTrue(refusals(row -> store.get(key(4 * row))) > 0);
            try (Recheck recheck = EngineAccess.snapshots(node()).damage().recheck(any -> true)) {
                assertEquals(Recheck.Outcome.FAILED,
                    Stream.generate(recheck::doWork).limit(100).filter(outcome -> outcome != Recheck.Outcome.READING).findFirst().orElseThrow());
            }
            recover();
            assertEquals(0, refusals(row -> assertArrayEquals(value(4 * row), store.get(key(4 * row)))));
        }
    }

    @Test
    void shouldApplyTheLoggedWriteThatMetTheError() throws IOException {
        fill(create(1).launchAlone(0));
        try (KeyValueStore store = node().keyValueStore()) {
            fail(0, BAD_FROM, BAD_TO);
            final int logged = ROWS - refusals(row -> store.compareAndSet(key(row), value(row), value(-1)), ReplyStatus.UNKNOWN) + 1;
            recover();
            IntStream.range(0, logged).forEach(row -> assertTrue(store.compareAndSet(key(row), value(-1), value(row)), "row " + row));
            assertWhole(store);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"scrub", "compaction", "start"})
    void shouldTakeBackTheSnapshotThatWasRejectedBy(final String finder) throws IOException {
        fill(create(1).set("scrub.interval", "1h").launchAlone(0));
        try (KeyValueStore store = node().keyValueStore()) {
            IntStream.range(0, 100).forEach(row -> store.put(key(row), value(row)));
        }
        cluster.takeSnapshot(0);
        fail(0, BAD_FROM, BAD_TO);
        switch (finder) {
            case "scrub" -> cluster.advance(2 * 3_600_000);
            case "compaction" -> node().compact();
            default -> {
                cluster.stop(0);
                cluster.set("state.cache.size", "4m").launchAlone(0);
            }
        }
        recover();
        assertWholeAlsoAfterARestart();
    }

    @Test
    void shouldTakeBackTheSnapshotIfNoOtherCanBeWritten() throws IOException {
        fill(create(1).set("scrub.interval", "1h").set("state.cache.size", "4m").launchAlone(0));
        disks.get(0).isFull = true;
        fail(0, BAD_FROM, BAD_TO);
        cluster.advance(2 * 3_600_000);
        await(() -> EngineAccess.snapshots(node()).newestIndex() == 0);
        disks.get(0).clear();
        await(() -> EngineAccess.snapshots(node()).newestIndex() > 0);
        disks.get(0).isFull = false;
        assertWholeAlsoAfterARestart();
    }

    /** Without the list of tables, or with a custom machine, no state could apply the write. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldWaitInsteadOfStopping(final boolean isCustom) throws IOException {
        create(1);
        if (isCustom) {
            cluster.machine("careless", LostPagesTest.CarelessMachine::new);
        }
        fill(cluster.launchAlone(0));
        try (KeyValueStore store = node().keyValueStore()) {
            store.put(key(0), value(0));
            IntStream.range(0, ROWS / 3).forEach(row -> store.get(key(row)));
            fail(0, isCustom ? BAD_FROM : 0, isCustom ? BAD_TO : Long.MAX_VALUE);
            final CompletableFuture<?> write = store.putAsync(key(250), value(250));
            await(() -> node().errorCount() > 3);
            assertFalse(EngineAccess.hasLostPages(node()));
            disks.get(0).clear();
            assertWhole(store);
            write.join();
        }
    }

    @Test
    void shouldRecoverWhenNoMemberHasASnapshotToSend() throws IOException {
        create(2).set("scrub.interval", "1h").launch(0);
        cluster.launch(1);
        cluster.lead(0);
        IntStream.range(0, ROWS).forEach(row -> cluster.put(key(row), value(row)));
        cluster.awaitEqualStates();
        for (int id = 0; id < 2; id++) {
            compact(cluster.member(id));
            fail(id, 0, Long.MAX_VALUE);
        }
        cluster.advance(2 * 3_600_000);
        await(() -> EngineAccess.isRebuilding(node()) && EngineAccess.isRebuilding(cluster.member(1)));
        cluster.driveFor(2_000);
        disks.forEach(BadSectors::clear);
        await(() -> !EngineAccess.isRebuilding(node()) && !EngineAccess.isRebuilding(cluster.member(1)));
        cluster.put(key(0), value(0));
        cluster.awaitEqualStates();
    }

    private HandDrivenCluster create(final int members) {
        cluster = new HandDrivenCluster(dir, members, members).set("snapshot.fallback", "false").set("log.trailing.entries", "0")
            .set("snapshot.close.timeout", "0").set("snapshot.trigger.idle", "0").set("state.cache.size", "128k");
        for (int id = 0; id < members; id++) {
            disks.add(new BadSectors());
            cluster.disk(id, disks.get(id).io);
        }
        return cluster;
    }

    private StorageEngine node() {
        return cluster.member(0);
    }

    private void fill(final StorageEngine engine) {
        await(engine::isLeader);
        try (KeyValueStore store = engine.keyValueStore()) {
            IntStream.range(0, ROWS).forEach(row -> store.put(key(row), value(row)));
        }
        compact(engine);
    }

    private void compact(final StorageEngine engine) {
        final CompletableFuture<?> compacted = engine.compact();
        cluster.driveUntil("the log is compacted", () -> compacted.isDone() && engine.firstIndex() > 1);
        compacted.join();
    }

    private void fail(final int id, final long from, final long to) throws IOException {
        try (Stream<Path> files = Files.walk(cluster.directory(id).resolve("snapshots"))) {
            final Path largest = files.max(Comparator.comparingLong(file -> file.toFile().length())).orElseThrow();
            disks.get(id).add(largest, from, to, Files.createTempDirectory(dir, "link").resolve("pages"));
        }
    }

    private void recover() {
        await(() -> EngineAccess.hasLostPages(node()));
        disks.get(0).clear();
        await(() -> !EngineAccess.hasLostPages(node()));
    }

    private void await(final BooleanSupplier condition) {
        for (int i = 0; !condition.getAsBoolean(); i++) {
            assertTrue(i < 3_000, "never happened");
            cluster.advance(20);
            cluster.cycle();
        }
    }

    private static int refusals(final IntConsumer call, final Integer... otherStatuses) {
        int count = 0;
        for (int row = 0; row < ROWS; row++) {
            try {
                call.accept(row);
            } catch (final KeyValueException refused) {
                assertTrue(refused.status() == ReplyStatus.DAMAGED || List.of(otherStatuses).contains(refused.status()), refused::toString);
                count++;
            }
        }
        return count;
    }

    private void assertWholeAlsoAfterARestart() {
        for (int start = 0; start < 2; start++) {
            try (KeyValueStore store = node().keyValueStore()) {
                assertWhole(store);
            }
            cluster.stop(0);
            cluster.launchAlone(0);
        }
    }

    private void assertWhole(final KeyValueStore store) {
        IntStream.range(0, ROWS).forEach(row -> assertArrayEquals(value(row), store.get(key(row))));
        store.put(key(0), value(0));
        cluster.takeSnapshot(0);
    }

    private static byte[] key(final int row) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(row).array();
    }

    private static byte[] value(final int row) {
        final byte[] value = new byte[900];
        new SplittableRandom(row).nextBytes(value);
        return value;
    }
}
