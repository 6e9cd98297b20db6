package io.cairn.engine.cli;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.machine.RocksDbStateMachine;
import io.cairn.wal.io.system.FileIdentity;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/** What root writes into another user's directories is that user's, also below a directory that only root may enter. */
@Tag("full")
@Timeout(120)
final class OwnershipTest {
    private static final int SERVICE = 12345;
    private static final int OPERATOR = 23456;
    private static final byte[] KEY = "key".getBytes(UTF_8);

    @TempDir
    private Path dir;

    @BeforeEach
    void requireRoot() {
        assumeTrue(FileIdentity.IS_ROOT, "needs root on Linux");
    }

    private Path directoryOf(final int user, final String name) throws IOException {
        final Path directory = Files.createDirectory(dir.resolve(name));
        Files.setAttribute(directory, "unix:uid", user);
        return Files.setAttribute(directory, "unix:gid", user + 1);
    }

    private static void assertOwned(final int user, final Path tree) throws IOException {
        try (Stream<Path> walk = Files.walk(tree)) {
            final List<Path> paths = walk.toList();
            assertTrue(paths.size() > 1, tree + " is empty");
            for (final Path path : paths) {
                assertEquals(user, Files.getAttribute(path, "unix:uid", NOFOLLOW_LINKS), path.toString());
                assertEquals(user + 1, Files.getAttribute(path, "unix:gid", NOFOLLOW_LINKS), path.toString());
            }
        }
    }

    private static String run(final String... arguments) {
        return CliRun.success(Stream.concat(Stream.of(arguments), Stream.of("--profile", "small")).toArray(String[]::new)).out.strip();
    }

    private static EngineContext context(final Path data) {
        return new EngineContext().dataDirectory(data).profile("small");
    }

    @Test
    void shouldGiveFilesToTheOwnerWhileTheStoreIsStillOpen() throws IOException {
        final Path data = directoryOf(SERVICE, "data");
        try (Cairn cairn = Cairn.open(context(data))) {
            cairn.put(KEY, KEY);
            assertOwned(SERVICE, data);
            cairn.engine().takeSnapshot().join();
        }
        run("compact", data.toString());

        assertOwned(SERVICE, data);
        assertEquals(0, Files.getAttribute(Files.createFile(dir.resolve("own")), "unix:uid"));
    }

    @Test
    void shouldNoticeThatADirectoryOfRootWasGivenAway() throws IOException {
        final Path parent = Files.createDirectory(dir.resolve("parent"));
        run("kv", "put", "a", "1", "--data-dir", parent.resolve("first").toString());
        Files.setAttribute(parent, "unix:uid", SERVICE);
        Files.setAttribute(parent, "unix:gid", SERVICE + 1);

        run("kv", "put", "a", "1", "--data-dir", parent.resolve("second").toString());

        assertOwned(SERVICE, parent.resolve("second"));
    }

    @Test
    void shouldGiveEachCopyToTheOwnerOfItsTarget() throws IOException {
        final Path data = directoryOf(SERVICE, "data");
        final Path copies = directoryOf(OPERATOR, "copies");
        run("kv", "put", "a", "1", "--data-dir", data.toString());
        run("snapshot", "take", data.toString());
        CliRun.success("backup", data.toString(), "--to", copies.resolve("backup").toString(), "--log");
        run("restore", copies.resolve("backup").toString(), "--to", copies.resolve("new/restored").toString());
        assertTrue(run("checkpoint", data.toString(), "--to", copies.resolve("checkpoint").toString()).endsWith(" linked=0"));
        assertFalse(run("checkpoint", data.toString(), "--to", directoryOf(SERVICE, "linked").toString()).endsWith(" linked=0"));

        assertOwned(SERVICE, data);
        assertOwned(SERVICE, dir.resolve("linked"));
        assertOwned(OPERATOR, copies);
        assertEquals("1", run("kv", "get", "a", "--data-dir", copies.resolve("checkpoint").toString()));
    }

    @Test
    void shouldGiveTheSnapshotFilesOfAStateMachineToTheOwner() throws IOException {
        final Path data = directoryOf(SERVICE, "data");
        final EngineContext context = context(data).stateMachine(RocksDbStateMachine.NAME, () -> new RocksDbStateMachine(dir.resolve("rocks")));
        try (StorageEngine engine = StorageEngine.launch(context); KeyValueStore store = engine.keyValueStore()) {
            store.put(KEY, KEY);
            engine.takeSnapshot().join();
        }
        assertOwned(SERVICE, data);
    }

    @Test
    void shouldKeepWhatRootCreatesInAStickyDirectory() throws IOException {
        final Path data = Files.setAttribute(directoryOf(SERVICE, "shared"), "unix:mode", 0x3FF).resolve("data");
        run("kv", "put", "a", "1", "--data-dir", data.toString());
        assertEquals(0, Files.getAttribute(data, "unix:uid"));
    }

    /** As in a container that has dropped the other capabilities. */
    @Test
    void shouldKeepItsFilesAndSaySoIfRootMayNotBecomeTheOwner() throws IOException, InterruptedException {
        final Path data = directoryOf(SERVICE, "volume");

        final String said = putWithoutCapabilities(data, 0);

        assertTrue(said.contains("run 'chown -R " + SERVICE + "'"), said);
        assertEquals("1", run("kv", "get", "a", "--data-dir", data.toString()));
    }

    @Test
    void shouldLeaveAUsersStoreAloneIfRootMayNotBecomeTheOwner() throws IOException, InterruptedException {
        final Path data = directoryOf(SERVICE, "service");
        run("kv", "put", "a", "0", "--data-dir", data.toString());

        final String said = putWithoutCapabilities(data, 1);

        assertTrue(said.contains("run this as that user"), said);
        try (Stream<Path> files = Files.walk(data)) {
            for (final Path file : files.toList()) {
                assertEquals(SERVICE, Files.getAttribute(file, "unix:uid"), file.toString());
            }
        }
        assertEquals("0", run("kv", "get", "a", "--data-dir", data.toString()));
    }

    /** Returns what the command has printed. */
    private String putWithoutCapabilities(final Path data, final int exitCode) throws IOException, InterruptedException {
        final Path setpriv = Path.of("/usr/bin/setpriv");
        assumeTrue(Files.isExecutable(setpriv), "needs setpriv");
        final Path out = dir.resolve("out");
        final ProcessBuilder builder = new ProcessBuilder(setpriv.toString(), "--bounding-set=-all,+dac_override", "../bin/cairn",
            "kv", "put", "a", "1", "--profile", "small", "--data-dir", data.toString()).redirectErrorStream(true).redirectOutput(out.toFile());
        builder.environment().putAll(CairnProcess.environment());
        final Process process = builder.start();
        try {
            assertEquals(exitCode, process.waitFor(), Files.readString(out));
        } finally {
            process.destroyForcibly();
        }
        return Files.readString(out);
    }

    private static void link(final Path link, final Path target) throws IOException {
        Files.setAttribute(Files.createSymbolicLink(link, target), "unix:uid", SERVICE, NOFOLLOW_LINKS);
    }

    private static void assertRefusesLink(final Path data) {
        final String error = CliRun.refusal(1, "kv", "put", "a", "1", "--data-dir", data.toString(), "--profile", "small");
        assertTrue(error.contains("symbolic link") && error.contains("run this as that user"), error);
    }

    @Test
    void shouldNotWriteThroughALinkInPlaceOfAFile() throws IOException {
        final Path data = directoryOf(SERVICE, "data");
        final Path other = dir.resolve("other");
        link(data.resolve("lock"), other);

        assertRefusesLink(data);
        assertFalse(Files.exists(other));
        Files.createFile(other);
        assertRefusesLink(data);
        assertEquals(0, Files.size(other));
    }

    @Test
    void shouldFollowAUsersLinkOnlyToADirectoryOfThatUser() throws IOException {
        final Path data = directoryOf(SERVICE, "data");
        for (final Path other : List.of(directoryOf(0, "of-root"), directoryOf(OPERATOR, "of-operator"))) {
            link(data.resolve("wal"), other);
            assertRefusesLink(data);
            assertEquals(List.of(), List.of(other.toFile().list()));
            Files.delete(data.resolve("wal"));
        }
        final Path disk = directoryOf(SERVICE, "disk");
        link(data.resolve("wal"), Path.of("../disk"));
        run("kv", "put", "a", "1", "--data-dir", data.toString());
        assertOwned(SERVICE, disk);
    }
}
