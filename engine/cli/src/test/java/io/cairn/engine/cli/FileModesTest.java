package io.cairn.engine.cli;

import io.cairn.engine.Cairn;
import io.cairn.engine.CairnClient;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.machine.RocksDbStateMachine;
import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.SnapshotSource;
import io.cairn.wal.LogStore;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/** Whatever nodes, clients and tools create is their owner's alone, also inside directories that every user may read. */
@Tag("full")
@Timeout(120)
@EnabledOnOs(OS.LINUX)
final class FileModesTest {
    private static final String PUBLIC = "rwxr-xr-x";
    private static final String PRIVATE = "rwx------";
    /** These hold no rows, and tools of other users read them. */
    private static final Set<String> MONITORED = Set.of("lock", "counters.dat");
    private static final byte[] KEY = "card".getBytes(UTF_8);

    @TempDir
    private Path dir;
    private final List<Path> existing = new ArrayList<>();

    @BeforeEach
    void requireUsualUmask() throws IOException {
        assumeTrue(PUBLIC.equals(mode(existing("."))), "needs umask 022");
    }

    private Path existing(final String name) throws IOException {
        final Path directory = Files.createDirectories(dir.resolve("public").resolve(name).normalize());
        existing.add(directory);
        return directory;
    }

    private Path missing(final String name) {
        return dir.resolve("public").resolve(name);
    }

    private static String mode(final Path path) throws IOException {
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
    }

    /** @param ofLibraries the names of directories in which Aeron or RocksDB create the files, so that only those directories are private. */
    private void assertPrivate(final String ofLibraries) throws IOException {
        final List<String> exposed = new ArrayList<>();
        collectExposed(existing.get(0), ofLibraries, exposed);
        assertEquals(List.of(), exposed);
    }

    private void collectExposed(final Path path, final String ofLibraries, final List<String> exposed) throws IOException {
        final String name = path.getFileName().toString();
        final boolean isDirectory = Files.isDirectory(path);
        final String expected = existing.contains(path) ? PUBLIC : isDirectory ? PRIVATE : MONITORED.contains(name) ? "rw-r--r--" : "rw-------";
        if (!expected.equals(mode(path))) {
            exposed.add(mode(path) + " " + path);
        }
        if (isDirectory && !name.matches(ofLibraries)) {
            try (Stream<Path> children = Files.list(path)) {
                for (final Path child : children.toList()) {
                    collectExposed(child, ofLibraries, exposed);
                }
            }
        }
    }

    @Test
    void shouldHideAStoreAndEveryCopyOfIt() throws IOException {
        final String data = existing("data").toString();
        final EngineContext context = new EngineContext().dataDirectory(Path.of(data)).profile("small");
        try (Cairn cairn = Cairn.open(context.set("wal.dir", existing("wal").toString()).set("snapshot.dir", missing("a/b").toString()))) {
            cairn.put(KEY, KEY);
            cairn.engine().takeSnapshot().join();
            cairn.put(KEY, KEY);
            cairn.engine().checkpoint(existing("checkpoint")).join();
            cairn.engine().backup(existing("backup")).join();
        }
        CliRun.success("restore", missing("backup").toString(), "--to", existing("restored").toString(), "--profile", "small");
        CliRun.success("export", missing("rows").toString(), "--data-dir", missing("restored").toString());
        CliRun.success("import", missing("rows").toString(), "--data-dir", missing("imported").toString(), "--profile", "small");
        for (final Path directory : List.of(existing("outbox"), missing("inbox"))) {
            try (LogStore log = LogStore.open(directory)) {
                log.append(KEY);
                log.putValue("reader", KEY);
            }
        }

        assertPrivate("");
    }

    private void writeEverywhere(final byte[] row) throws IOException {
        final Path rocks = existing("rocks");
        final EngineContext context = new EngineContext().dataDirectory(existing("machine")).profile("small");
        try (Cairn cairn = Cairn.open(new EngineContext().dataDirectory(existing("data")).profile("small"));
            StorageEngine engine = StorageEngine.launch(context.stateMachine(RocksDbStateMachine.NAME, () -> new RocksDbStateMachine(rocks)));
            KeyValueStore store = engine.keyValueStore()) {
            cairn.put(row, row);
            cairn.engine().takeSnapshot().join();
            cairn.put(KEY, row);
            store.put(row, row);
            engine.takeSnapshot().join();
        }
        CliRun.success("backup", missing("data").toString(), "--to", existing("backup").toString(), "--log");
        CliRun.success("backup", missing("machine").toString(), "--to", existing("machine-backup").toString(), "--log");
    }

    /** Returns the files with this text that all users can read. */
    private List<Path> exposing(final Path path, final String text) throws IOException {
        final String mode = mode(path);
        if (!Files.isDirectory(path)) {
            return mode.endsWith("r--") && Files.readString(path, ISO_8859_1).contains(text) ? List.of(path) : List.of();
        }
        final List<Path> found = new ArrayList<>();
        try (Stream<Path> children = mode.endsWith("x") ? Files.list(path) : Stream.empty()) {
            for (final Path child : children.toList()) {
                found.addAll(exposing(child, text));
            }
        }
        return found;
    }

    @Test
    void shouldHideNewRowsWhenAllOlderFilesAreReadable() throws IOException {
        writeEverywhere("old row".getBytes(UTF_8));
        try (Stream<Path> paths = Files.walk(existing.get(0))) {
            for (final Path path : paths.toList()) {
                Files.setPosixFilePermissions(path, PosixFilePermissions.fromString(Files.isDirectory(path) ? PUBLIC : "rw-r--r--"));
            }
        }
        final List<Path> before = exposing(existing.get(0), "old row");
        Cairn.openReadOnly(missing("data")).close();
        assertFalse(before.isEmpty());
        assertEquals(before, exposing(existing.get(0), "old row"));

        writeEverywhere("new row".getBytes(UTF_8));
        assertEquals(List.of(), exposing(existing.get(0), "new row"));
    }

    @Test
    void shouldHideTheBuffersOfMembersAndClients() throws IOException {
        try (Members members = new Members()) {
            members.launch(missing("members"), false, 1);
            try (CairnClient client = CairnClient.connect(members.context()); KeyValueStore store = client.keyValueStore();
                Stream<String> mappings = Files.lines(Path.of("/proc/self/maps"))) {
                store.put(KEY, KEY);
                final List<Path> drivers = mappings.filter(line -> line.endsWith("/cnc.dat"))
                    .map(line -> Path.of(line.substring(line.indexOf('/'))).getParent()).toList();

                assertFalse(drivers.isEmpty());
                for (final Path driver : drivers) {
                    assertEquals(PRIVATE, mode(driver), driver.toString());
                }
            }
        }
        assertPrivate("");
    }

    @Test
    void shouldHideTheBuffersInADirectoryThatTheUserNames() throws IOException {
        final Path driver = Files.createDirectory(missing("driver"));
        try (Members members = new Members().cluster(cluster -> cluster.aeronDirectory(driver))) {
            members.launch(missing("members"), false, 1);

            assertEquals(PRIVATE, mode(driver));
        }
    }

    @Test
    void shouldHideTheFilesOfRocksDb() throws IOException {
        final Path rocks = existing("rocks");
        final EngineContext context = new EngineContext().dataDirectory(missing("data")).profile("small");
        try (StorageEngine engine = StorageEngine.launch(context.stateMachine(RocksDbStateMachine.NAME, () -> new RocksDbStateMachine(rocks)));
            KeyValueStore store = engine.keyValueStore()) {
            store.put(KEY, KEY);
            engine.takeSnapshot().join();
        }
        try (RocksDbStateMachine machine = new RocksDbStateMachine(missing("new"))) {
            machine.restore(SnapshotSource.EMPTY);
            final MachineSnapshot checkpoint = machine.snapshot();
            try (checkpoint) {
                assertPrivate("live-\\d+|checkpoint-\\d+|machine");
            }
        }
    }
}
