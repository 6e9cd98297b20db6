package io.cairn.snapshot;

import io.cairn.snapshot.directory.SparePageFiles;
import io.cairn.wal.io.FaultPlan;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.SimulatedOperation;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;

import static io.cairn.snapshot.StoreFixture.DIR;
import static io.cairn.snapshot.StoreFixture.context;
import static io.cairn.snapshot.StoreFixture.drive;
import static io.cairn.snapshot.StoreFixture.restore;
import static io.cairn.snapshot.StoreFixture.settle;
import static io.cairn.snapshot.StoreFixture.take;
import static io.cairn.snapshot.StoreFixture.verifyAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/** Snapshots that overwrite the page files of removed ones. */
final class PageFileReuseTest {
    private static final Path SPARES = DIR.resolve(SparePageFiles.DIRECTORY);
    private static final int KEYS = 600;

    @TempDir
    private Path realDir;
    private final SimulatedStorageIo io = new SimulatedStorageIo(1);
    private final SplittableRandom random = new SplittableRandom(2);
    private final TestState state = new TestState();
    private final Map<Long, Long> digests = new HashMap<>();
    private SnapshotStore store;
    private long index;

    @AfterEach
    void close() {
        store.close();
        state.close();
        io.close();
    }

    @Test
    void shouldCreateNoPageFileWhileTheStateGrowsAndShrinks() {
        open(io, DIR);
        final List<Path> created = new ArrayList<>();
        io.observer((number, operation, path) -> {
            if (operation == SimulatedOperation.CREATE && path.endsWith("pages.dat")) {
                created.add(path);
            }
        });

        for (int i = 0; i < 20; i++) {
            rewrite();
            verifyAll(io);
        }

        assertEquals(List.of(), created);
        assertRestores(store);
    }

    @Test
    void shouldDeleteASpareThatDoesNotFitInsteadOfGrowingBesideIt() {
        open(io, DIR);
        state.removeAll();

        take(store, state, ++index, false);

        assertEquals(List.of(), io.list(SPARES));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldNotOverwriteAFileThatIsOpenOrLinked(final boolean isReal) {
        final StorageIo disk = isReal ? new MappedStorageIo() : io;
        final Path dir = isReal ? realDir : DIR;
        open(disk, dir);
        disk.link(dir.resolve(rewrite().name()).resolve("pages.dat"), dir.resolve("link"));
        final ByteBuffer linked = content(disk, dir.resolve("link"));

        try (StorageFile reader = disk.open(dir.resolve(rewrite().name()).resolve("pages.dat"), OpenMode.READ)) {
            final ByteBuffer opened = content(reader);
            for (int i = 0; i < 4; i++) {
                rewrite();
            }

            assertEquals(opened, content(reader));
            assertEquals(linked, content(disk, dir.resolve("link")));
        }
        assertRestores(store);
    }

    @Test
    void shouldReuseARealFile() throws IOException {
        open(new MappedStorageIo(), realDir);
        assumeTrue(List.of("ext4", "xfs").contains(Files.getFileStore(realDir).type()) && realDir.toFile().getUsableSpace() > 2L << 30);
        assertTrue(realDir.resolve(rewrite().name()).resolve("pages.dat").toFile().setExecutable(true));

        rewrite();

        assertTrue(Files.isExecutable(realDir.resolve(rewrite().name()).resolve("pages.dat")), "the marked file is in use again");
        assertRestores(store);
    }

    @ParameterizedTest
    @ValueSource(strings = {"calm", "compaction", "close", "full disk", "full disk at a snapshot"})
    void shouldGiveTheSpaceBack(final String cause) {
        open(io, DIR);
        assertEquals(1, io.list(SPARES).size());

        switch (cause) {
            case "calm" -> {
                store.upkeep().hurry(false);
                store.doWork(TimeUnit.SECONDS.toNanos(11));
            }
            case "compaction" -> {
                store.upkeep().compact(index + 1);
                rewrite();
            }
            case "close" -> store.close();
            case "full disk" -> {
                io.capacityBytes(1 << 20);
                store.doWork(TimeUnit.SECONDS.toNanos(1));
            }
            default -> {
                io.capacityBytes(store.allBytes() * 11 / 4);
                rewrite();
            }
        }

        assertFalse(io.exists(SPARES));
        assertEquals(0, store.errorCount());
    }

    @Test
    void shouldSurviveAPowerLossAtEachStep() {
        open(io, DIR);
        io.writeBackOneOf(3).observer((number, operation, path) -> {
            for (int seed = 0; seed < 4; seed++) {
                assertRecovers(io.afterPowerLoss(4 * number + seed));
            }
        });

        for (int i = 0; i < 3; i++) {
            rewrite();
        }
    }

    @Test
    void shouldSurviveAFailureAtEachStep() {
        open(io, DIR);
        final long before = io.operations();
        rewrite();

        for (long step = io.operations() - before; step >= 0; step--) {
            final long failing = io.operations() + step;
            io.faults((number, operation, path) -> number == failing ? StorageException.Kind.IO : null);
            change();
            drive(store.begin(state.request(index).incremental(false)));
            settle(store);
            io.faults(FaultPlan.NONE);

            assertRecovers(io.afterPowerLoss(step));
            rewrite();
        }
    }

    private void open(final StorageIo disk, final Path dir) {
        store = new SnapshotStore(context(io).storageIo(disk).dir(dir).fallback(false).conclude());
        store.upkeep().hurry(true);
        state.change(random, 3 * KEYS, KEYS);
        rewrite();
        rewrite();
    }

    private void change() {
        state.change(random, KEYS / 3, KEYS);
        digests.put(++index, state.digest());
    }

    private SnapshotManifest rewrite() {
        change();
        final SnapshotManifest manifest = take(store, state, index, false);
        settle(store);
        return manifest;
    }

    private void assertRecovers(final SimulatedStorageIo disk) {
        try (disk; SnapshotStore reopened = new SnapshotStore(context(disk).conclude())) {
            assertFalse(disk.exists(SPARES));
            assertTrue(reopened.newestIndex() >= store.newestIndex());
            verifyAll(disk);
            assertRestores(reopened);
        }
    }

    private void assertRestores(final SnapshotStore from) {
        try (TestState restored = new TestState(restore(from).tables())) {
            assertEquals(digests.get(from.newestIndex()), restored.digest());
        }
    }

    private static ByteBuffer content(final StorageIo disk, final Path path) {
        try (StorageFile file = disk.open(path, OpenMode.READ)) {
            return content(file);
        }
    }

    private static ByteBuffer content(final StorageFile file) {
        final ByteBuffer bytes = ByteBuffer.allocate((int)file.size());
        file.read(0, bytes);
        return bytes.flip();
    }
}
