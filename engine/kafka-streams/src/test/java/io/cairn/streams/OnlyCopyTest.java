package io.cairn.streams;

import io.cairn.snapshot.parity.ParityLayout;
import org.apache.kafka.common.utils.Bytes;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.streams.errors.ProcessorStateException;
import org.apache.kafka.streams.state.KeyValueStore;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A store without a changelog, whose snapshots are all there is. */
class OnlyCopyTest {
    private static final Bytes KEY = Bytes.wrap(new byte[] {1});
    private static final byte[] VALUE = {2};

    @TempDir
    private Path directory;
    private Path pageFile;

    private KeyValueStore<Bytes, byte[]> open() {
        return open("store");
    }

    private KeyValueStore<Bytes, byte[]> open(final String name) {
        return new StoreBench(directory, Map.of()).open(CairnStores.keyValueStore(name).get());
    }

    @BeforeEach
    void writeOneSnapshot() throws IOException {
        final KeyValueStore<Bytes, byte[]> store = open();
        store.put(KEY, VALUE);
        StoreBench.commit(store, 1);
        store.close();
        try (Stream<Path> files = Files.walk(directory)) {
            pageFile = files.filter(path -> path.endsWith("pages.dat")).findFirst().orElseThrow();
        }
    }

    private void assertIntact() {
        final KeyValueStore<Bytes, byte[]> store = open();
        assertArrayEquals(VALUE, store.get(KEY));
        store.close();
    }

    @Test
    void shouldRefuseToOpenEmptyWhenItsSnapshotIsDamaged() throws IOException {
        final byte[] intact = Files.readAllBytes(pageFile);
        Files.delete(pageFile.resolveSibling(ParityLayout.FILE_NAME));
        Files.write(pageFile, new byte[intact.length]);
        for (int start = 0; start < 2; start++) {
            final String message = assertThrows(ProcessorStateException.class, this::open).getMessage();
            assertTrue(message.contains("no changelog to restore from"), message);
        }

        Files.write(pageFile, intact);
        assertIntact();
    }

    @Test
    void shouldGoBackToAnEarlierSnapshotOnlyOnceTheDamagedOneIsDeleted() throws IOException {
        for (final byte[] value : List.of(VALUE, new byte[] {3})) {
            final KeyValueStore<Bytes, byte[]> store = open("unlogged");
            store.put(KEY, value);
            store.commit(Map.of());
            store.close();
        }
        final Path newest;
        try (Stream<Path> snapshots = Files.list(directory.resolve("cairn/unlogged/snapshots"))) {
            newest = snapshots.filter(Files::isDirectory).max(Comparator.naturalOrder()).orElseThrow();
        }
        Files.delete(newest.resolve(ParityLayout.FILE_NAME));
        Files.write(newest.resolve("pages.dat"), new byte[(int)Files.size(newest.resolve("pages.dat"))]);
        final Path aside = newest.resolveSibling(newest.getFileName() + ".damaged");
        for (int start = 0; start < 2; start++) {
            final String message = assertThrows(ProcessorStateException.class, () -> open("unlogged")).getMessage();
            assertTrue(message.contains(aside.toString()), message);
        }

        Utils.delete(aside.toFile());
        final KeyValueStore<Bytes, byte[]> store = open("unlogged");
        assertArrayEquals(VALUE, store.get(KEY));
        store.close();
    }

    @Test
    @Tag("full")
    void shouldOpenWhenItHasReplacedDamagedSnapshotsFromMemory() throws IOException {
        final Path snapshots = directory.resolve("cairn/unlogged/snapshots");
        final StoreSnapshots running = openSnapshots();
        final Random random = new Random(1);
        save(running, 200, random);
        for (int round = 0; round < 5; round++) {
            save(running, 1, random);
        }
        final List<Path> chain = list(snapshots);
        final Path newest = chain.get(chain.size() - 1);
        for (final Path snapshot : List.of(chain.get(0), newest)) {
            Files.delete(snapshot.resolve(ParityLayout.FILE_NAME));
            Files.write(snapshot.resolve("pages.dat"), new byte[(int)Files.size(snapshot.resolve("pages.dat"))]);
        }
        final byte[] value = save(running, 1, random);
        running.close();
        assertTrue(Files.exists(newest.resolveSibling(newest.getFileName() + ".damaged")));

        final StoreSnapshots reopened = openSnapshots();
        assertArrayEquals(value, reopened.pages().get(reopened.pages().table("rows"), new byte[] {0}, false));
        reopened.close();
    }

    private StoreSnapshots openSnapshots() {
        return StoreSnapshots.open("unlogged", new StoreDirectory(directory, "unlogged"), StreamsSettings.fromConfig(Map.of()), false);
    }

    /** Writes the first rows and takes a snapshot. Returns the last value. */
    private static byte[] save(final StoreSnapshots snapshots, final int rows, final Random random) {
        final byte[] value = new byte[1_000];
        for (int row = 0; row < rows; row++) {
            random.nextBytes(value);
            snapshots.pages().put(snapshots.pages().table("rows"), new byte[] {(byte)row}, value);
        }
        snapshots.pages().commit(Map.of(), new byte[0]);
        snapshots.save(StorePages.SnapshotMode.COMMITTED);
        return value;
    }

    private static List<Path> list(final Path snapshots) throws IOException {
        try (Stream<Path> entries = Files.list(snapshots)) {
            return entries.filter(Files::isDirectory).sorted().toList();
        }
    }

    @Test
    void shouldTakeBackASnapshotThatWasSetAsideOnlyWhenItIsIntact() throws IOException {
        final Path snapshot = pageFile.getParent();
        final Path aside = Files.move(snapshot, snapshot.resolveSibling(snapshot.getFileName() + ".damaged")).resolve("pages.dat");
        final byte[] intact = Files.readAllBytes(aside);
        Files.delete(aside.resolveSibling(ParityLayout.FILE_NAME));
        Files.write(aside, new byte[intact.length]);
        assertThrows(ProcessorStateException.class, this::open);

        Files.write(aside, intact);
        assertIntact();
    }
}
