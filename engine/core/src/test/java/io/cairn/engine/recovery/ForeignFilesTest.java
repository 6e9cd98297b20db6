package io.cairn.engine.recovery;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.fixture.ReleaseFixture;
import io.cairn.wal.LogStore;
import io.cairn.wal.WalContext;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.io.MappedStorageIo;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;

import static io.cairn.engine.fixture.StoreRig.bytes;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A node never changes a file that it did not create. */
final class ForeignFilesTest {
    private static final String TEXT = "the application's own line\n";

    @TempDir
    private Path dir;

    private EngineContext context() {
        return ReleaseFixture.context(dir.resolve("data")).set("durability", "os");
    }

    private Path write(final String name, final String text) throws IOException {
        Files.createDirectories(dir.resolve(name).getParent());
        return Files.writeString(dir.resolve(name), text);
    }

    private List<Path> files() throws IOException {
        try (Stream<Path> files = Files.walk(dir)) {
            return files.sorted().toList();
        }
    }

    private void assertRefused(final EngineContext context, final String expected) throws IOException {
        final List<Path> before = files();
        final String message = assertThrows(EngineException.class, () -> Cairn.open(context)).getMessage();
        assertTrue(message.contains(expected), message);
        assertEquals(before, files());
    }

    @ParameterizedTest
    @ValueSource(strings = {
        "log", "log.tmp", "clock", "clock.tmp", "lock", "counters.dat", "machine", "machine.tmp", "history", "diverged", "install.intent",
        "outcomes/current.tmp", "wal/lock", "wal/stable", "wal/identity.tmp"})
    void shouldRefuseANameThatCollides(final String name) throws IOException {
        final Path file = write("data/" + name, TEXT);
        assertRefused(context(), file + ": Cairn needs this name");
        assertEquals(TEXT, Files.readString(file));
    }

    @Test
    void shouldRefuseEmptyAndBinaryFilesInANewDirectory() throws IOException {
        write("data/notes.txt", TEXT);
        for (final List<String> file : List.of(List.of("log", ""), List.of("lock", ""), List.of("lock", "4711\n"), List.of("clock", "\1\2"))) {
            final Path path = write("data/" + file.get(0), file.get(1));
            assertRefused(context(), path.toString());
            Files.delete(path);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "counters.dir, counters.dat, Cairn needs", "wal.dir, lock, Cairn needs", "wal.dir, data.mdb, LMDB", "snapshot.dir, CURRENT, RocksDB"})
    void shouldCheckTheDirectoriesThatSettingsName(final String key, final String name, final String expected) throws IOException {
        write("other/" + name, "MANIFEST-000005\n");
        assertRefused(context().set(key, dir.resolve("other").toString()), expected);
    }

    @ParameterizedTest
    @CsvSource({"data,", "data/wal,", "data/snapshots,", "other, wal.dir", "other, snapshot.dir"})
    void shouldRefuseTheDirectoryOfALogStore(final String name, final String key) throws IOException {
        final Path place = dir.resolve(name);
        try (LogStore log = LogStore.open(place)) {
            log.append(bytes("order"));
        }

        assertRefused(key == null ? context() : context().set(key, place.toString()), place + ": this directory holds a LogStore");

        try (LogStore log = LogStore.open(place)) {
            assertEquals(1, log.lastIndex());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldOpenALogThatHasOneMarkOfALogStore(final boolean hasItsId) throws IOException {
        if (hasItsId) {
            final WalContext log = new WalContext().dir(dir.resolve("data/wal")).storageIo(new MappedStorageIo());
            new WriteAheadLog(log.newClusterId(0x4C4F_4753_0000_0001L).conclude()).close();
        }
        try (Cairn cairn = Cairn.open(context())) {
            cairn.put(bytes("a"), bytes(1));
        }
        if (!hasItsId) {
            write("data/wal/values", TEXT);
        }

        try (Cairn cairn = Cairn.open(context())) {
            assertArrayEquals(bytes(1), cairn.get(bytes("a")));
        }
    }

    @Test
    void shouldNotBackUpOverAForeignFile() throws IOException {
        final Path file = write("backup/backup.info", TEXT);
        try (Cairn cairn = Cairn.open(context())) {
            final Exception thrown = assertThrows(CompletionException.class, () -> cairn.engine().backup(file.getParent()).join());
            assertTrue(thrown.getMessage().contains("Cairn needs this name"), thrown.getMessage());
        }
        assertEquals(TEXT, Files.readString(file));
    }

    @Test
    void shouldOpenAnExistingStoreBesideOtherFiles() throws IOException {
        write("data/CURRENT", "MANIFEST-000005\n");
        assertRefused(context(), "RocksDB");
        Files.delete(dir.resolve("data/CURRENT"));
        write("data/notes.txt", TEXT);
        write("data/lock", "\0".repeat(32));
        write("data/machine.tmp", "cai");
        try (Cairn cairn = Cairn.open(context())) {
            cairn.put(bytes("a"), bytes(1));
        }
        final List<Path> others = List.of(
            write("data/CURRENT", TEXT), write("data/data.mdb", TEXT), write("data/tls/key.pem", TEXT), write("data/lock", TEXT),
            write("data/snapshots/increment-notes.tmp", TEXT), dir.resolve("data/notes.txt"));
        try (Cairn cairn = Cairn.open(context())) {
            assertArrayEquals(bytes(1), cairn.get(bytes("a")));
            assertThrows(RuntimeException.class, () -> Cairn.open(context()), "the foreign lock file is still locked");
        }
        for (final Path other : others) {
            assertEquals(TEXT, Files.readString(other));
        }
        Files.writeString(dir.resolve("data/log"), TEXT, StandardOpenOption.APPEND);
        assertRefused(context(), "log: Cairn needs this name");
    }
}
