package io.cairn.streams;

import io.cairn.snapshot.parity.ParityLayout;
import org.apache.kafka.common.utils.Bytes;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.streams.errors.ProcessorStateException;
import org.apache.kafka.streams.state.KeyValueStore;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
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
