package io.cairn.engine.cli;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

/** Only a command that can add a row creates a store or a table, and one that only reads writes nothing. */
final class SideEffectsTest {
    private static final byte[] KEY = "a".getBytes(UTF_8);

    @TempDir
    private Path dir;

    /** In the line, {@code @name} is a path in the test's directory, and {@code ''} is an empty argument. */
    private String[] words(final String line) {
        return Stream.of(line.split(" ")).map(word -> word.startsWith("@") ? dir.resolve(word.substring(1)).toString() : word.replace("''", ""))
            .toArray(String[]::new);
    }

    private Map<Path, String> listing(final String name) throws IOException {
        final Map<Path, String> files = new TreeMap<>();
        try (Stream<Path> paths = Files.walk(dir.resolve(name))) {
            for (final Path path : paths.toList()) {
                files.put(path, Files.size(path) + " " + Files.getLastModifiedTime(path));
            }
        }
        return files;
    }

    @ParameterizedTest
    @ValueSource(strings = {
        "kv delete a", "kv delete --prefix a", "kv cas a 1 2", "kv revoke 6000000000000001", "kv put '' 1", "kv incr ''", "kv get a", "kv scan",
        "kv count", "kv tables", "kv leases", "kv digest", "kv load @none", "import @none", "export @rows", "snapshot take", "snapshot list",
        "snapshot verify", "compact", "wal verify", "wal dump", "wal replay", "stat", "backup --to @copy", "checkpoint --to @copy",
        "cluster recover --accept-loss"})
    void shouldCreateNothingForAMistypedDirectory(final String command) throws IOException {
        CliRun.refusal(1, words(command + " --data-dir @typo"));
        assertEquals(List.of(), List.of(dir.toFile().list()));

        final Path empty = Files.createDirectory(dir.resolve("empty"));
        CliRun.of(words(command + " --data-dir @empty"));
        assertEquals(List.of(), List.of(empty.toFile().list()));
        assertFalse(Files.exists(dir.resolve("copy")));
    }

    @Test
    @Tag("full")
    void shouldCreateNoTableWithoutARowForIt() {
        CliRun.success(words("kv put a 1 --data-dir @data --profile small"));
        final String before = CliRun.success(words("kv tables --all --data-dir @data")).out;
        for (final String command : List.of("delete a", "delete --prefix a", "cas a 1 2", "get a", "scan", "count", "put '' 1", "incr ''")) {
            CliRun.refusal(1, words("kv " + command + " --table typo --data-dir @data --profile small"));
        }
        assertEquals(before, CliRun.success(words("kv tables --all --data-dir @data")).out);
    }

    @Test
    @Tag("full")
    void shouldWriteNothingToAStoreOrABackupThatItReads() throws IOException {
        for (final String command : List.of("kv put a 1", "snapshot take", "kv put b 2")) {
            CliRun.success(words(command + " --data-dir @data --profile small"));
        }
        final Map<Path, String> store = listing("data");
        CliRun.success(words("backup @data --to @backup --log"));
        final Map<Path, String> backup = listing("backup");
        for (final String command : List.of("kv get a", "kv scan", "kv count", "kv tables", "kv leases", "kv digest", "kv digest --all",
            "snapshot list", "snapshot verify", "wal verify", "wal dump", "wal replay", "doctor")) {
            CliRun.success(words(command + " --data-dir @data"));
            // Some of them refuse a backup.
            CliRun.of(words(command + " --data-dir @backup"));
        }
        CliRun.success(words("export @rows --data-dir @data"));
        CliRun.success(words("stat @data"));
        CliRun.success(words("backup --verify --to @backup"));
        CliRun.success(words("checkpoint @data --to @checkpoint --profile small"));
        CliRun.success(words("restore @backup --to @restored --profile small"));

        assertEquals(store, listing("data"));
        assertEquals(backup, listing("backup"));
    }

    @Test
    void shouldPrintTheDigestOfAStoreThatIsOpen() {
        try (Cairn cairn = Cairn.open(new EngineContext().dataDirectory(dir.resolve("data")).profile("small"))) {
            cairn.put(KEY, KEY);
            for (final boolean all : new boolean[] {false, true}) {
                final StorageEngine.Digest digest = cairn.engine().digest(all);
                assertEquals(String.format("index=%d digest=%016x", digest.index(), digest.value()),
                    CliRun.success(words("kv digest --data-dir @data" + (all ? " --all" : ""))).out.strip());
            }
        }
    }
}
