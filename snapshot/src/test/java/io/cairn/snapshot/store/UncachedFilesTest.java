package io.cairn.snapshot.store;

import io.cairn.fsm.page.Tables;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.SnapshotContext;
import io.cairn.snapshot.format.PageFile;
import io.cairn.snapshot.parity.ParityLayout;
import io.cairn.wal.io.MappedStorageIo;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;

import static io.cairn.snapshot.store.StoreFixture.compact;
import static io.cairn.snapshot.store.StoreFixture.restore;
import static io.cairn.snapshot.store.StoreFixture.settle;
import static io.cairn.snapshot.store.StoreFixture.take;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Snapshots and compactions of a state that exceeds the memory, on the real file system. They bypass its cache where their pages are aligned. */
final class UncachedFilesTest {
    private static final int KEYS = 8000;

    private final SplittableRandom random = new SplittableRandom(1);

    @TempDir
    private Path dir;

    @ParameterizedTest
    @CsvSource({"256, 3", "4096, 3", "32768, 3", "4096, 2"})
    @Tag("full")
    void shouldCompactAChainIntoTheSameState(final int pageSize, final int format) {
        try (TestState state = newState(pageSize).formatVersionMax(format)) {
            try (SnapshotStore store = newStore()) {
                takeChain(store, state);
                compact(store);

                assertEquals(1, store.list().size());
                assertTrue(store.list().get(0).base().isEmpty());
            }
            try (SnapshotStore store = newStore(); TestState restored = new TestState(restore(store).tables())) {
                assertEquals(state.digest(), restored.digest());
            }
        }
    }

    @Test
    void shouldNotCopyADamagedPage() throws IOException {
        try (TestState state = newState(4096); SnapshotStore store = newStore()) {
            final SnapshotManifest top = takeChain(store, state);
            final Path file = dir.resolve(top.name()).resolve(PageFile.FILE_NAME);
            final byte[] bytes = Files.readAllBytes(file);
            bytes[bytes.length - 1] ^= 1;
            Files.write(file, bytes);
            Files.delete(file.resolveSibling(ParityLayout.FILE_NAME));

            store.upkeep().compact(3);
            settle(store);

            assertEquals(1, store.damage().damagedCount());
            assertTrue(Files.exists(file), "without a fallback the log continues no other snapshot, so this one keeps its name");
            assertEquals(List.of(1L, 2L), StoreFixture.indexes(store));
        }
    }

    private SnapshotStore newStore() {
        return new SnapshotStore(new SnapshotContext().dir(dir).storageIo(new MappedStorageIo()).clusterId(42).spaceReserveBytes(0)
            .rateBytesPerSecond(0).incrementPercentMax(100).fallback(false).verifyStructure(true).memory(4096, 4096).conclude());
    }

    private static TestState newState(final int pageSize) {
        final Tables tables = new Tables(TestState.newArena(pageSize, 0));
        tables.create("$a");
        tables.create("$b");
        return new TestState(tables);
    }

    private SnapshotManifest takeChain(final SnapshotStore store, final TestState state) {
        final UnsafeBuffer bytes = new UnsafeBuffer(new byte[200]);
        for (long key = 0; key < KEYS; key++) {
            random.nextBytes(bytes.byteArray());
            state.tables().table("$a").put(bytes, 0, Long.BYTES, bytes, 0, bytes.capacity());
        }
        take(store, state, 1, false);
        state.change(random, 20, KEYS);
        take(store, state, 2, true);
        state.change(random, 20, KEYS);
        return take(store, state, 3, true);
    }
}
