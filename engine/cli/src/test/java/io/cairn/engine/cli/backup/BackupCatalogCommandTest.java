package io.cairn.engine.cli.backup;

import io.cairn.engine.Backup;
import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.cli.CliRun;
import org.agrona.IoUtil;
import org.agrona.concurrent.EpochClock;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** What an operator does with a backup directory besides filling and restoring it, on real files. */
@Tag("full")
@Timeout(120)
final class BackupCatalogCommandTest {
    @TempDir
    private Path dir;

    private String path(final String name) {
        return dir.resolve(name).toString();
    }

    private Cairn open() {
        return Cairn.open(new EngineContext().dataDirectory(dir.resolve("data")).profile("small"));
    }

    private static byte[] bytes(final String text) {
        return text.getBytes(UTF_8);
    }

    private List<Path> files(final String name) throws IOException {
        try (Stream<Path> files = Files.list(dir.resolve(name))) {
            return files.sorted().toList();
        }
    }

    @Test
    void shouldListDumpPruneAndVerifyTheBackupsOfAYoungStore() throws IOException {
        long index = 0;
        try (Cairn cairn = open()) {
            for (final String city : List.of("Turin", "Ghent", "Porto")) {
                index = cairn.put(bytes("city"), bytes(city));
                CliRun.success("backup", path("data"), "--to", path("backup"), "--log", "--keep-for", "7 Days");
            }
        }
        assertEquals(4, CliRun.success("backup", "--list", "--to", path("backup")).out.lines().count());
        final String dump = CliRun.success("wal", "dump", path("backup"), "--from", "" + index, "--to", "" + index, "--payload", "--json").out;
        assertTrue(dump.contains(HexFormat.of().formatHex(bytes("Porto"))) && !dump.contains(HexFormat.of().formatHex(bytes("Ghent"))), dump);
        CliRun.success("restore", path("backup"), "--to", path("restored"), "--until", "" + (index - 1), "--profile", "small");
        assertEquals("Ghent\n", CliRun.success("kv", "get", "city", "--data-dir", path("restored")).out);

        for (final String age : List.of("7", "1m", "0d", "-1d")) {
            assertTrue(CliRun.refusal(2, "backup", "--prune", "--to", path("backup"), "--keep-for=" + age).contains("is not an age"));
        }
        assertEquals("OK deleted=1 kept=2\n", CliRun.success("backup", "--prune", "--to", path("backup"), "--keep", "2").out);
        assertEquals("OK backups=2\n", CliRun.success("backup", "--verify", "--to", path("backup")).out);
        Files.delete(files("backup/log").get(2));
        assertEquals(1, CliRun.of("backup", "--verify", "--to", path("backup")).code);
        assertTrue(CliRun.of("backup", "--verify", "--to", path("backup")).err.contains("run cairn backup --repair"));
        assertTrue(CliRun.of("backup", "--repair", "--to", path("backup")).err.contains("take a new backup"));
        CliRun.success("backup", path("data"), "--to", path("backup"));
        CliRun.success("backup", "--verify", "--to", path("backup"));
    }

    @Test
    void shouldSayThatRestoredOrImportedDataWasSalvaged() throws IOException {
        try (Cairn cairn = open()) {
            List.of("Turin", "Ghent", "Porto").forEach(city -> cairn.put(bytes(city), bytes(city)));
        }
        final Path segment = files("data/wal").get(0);
        Files.writeString(segment, Files.readString(segment, ISO_8859_1).replace("Ghent", "Ghost"), ISO_8859_1);
        for (final CliRun run : List.of(
            CliRun.of("backup", path("data"), "--to", path("backup"), "--allow-stale"),
            CliRun.of("restore", path("backup"), "--to", path("restored"), "--profile", "small"),
            CliRun.of("export", "--data-dir", path("backup"), path("of-backup")),
            CliRun.of("export", "--data-dir", path("data"), "--salvage", path("export")),
            CliRun.of("import", "--data-dir", path("imported"), "--profile", "small", path("export")))) {
            assertTrue(run.code == 0 && run.out.endsWith(" salvaged=true\n") && run.err.contains("missing"), run.out + run.err);
        }
    }

    @Test
    void shouldReadExpiredRowsAsOfAnEarlierPoint() {
        final long index;
        final EpochClock yesterday = () -> System.currentTimeMillis() - TimeUnit.DAYS.toMillis(1);
        try (Cairn cairn = Cairn.open(new EngineContext().dataDirectory(dir.resolve("data")).profile("small").clocks(yesterday, System::nanoTime))) {
            index = cairn.put(bytes("token"), bytes("abc"), Duration.ofHours(1));
        }
        CliRun.success("backup", path("data"), "--to", path("backup"));
        assertEquals("", CliRun.success("kv", "scan", "--data-dir", path("backup"), "--until", "" + index).out);
        assertEquals("token\tabc\n", CliRun.success("kv", "scan", "--omit-expiry", "--data-dir", path("backup"), "--as-of", "" + index).out);
        assertEquals("token\tabc\n", CliRun.success("kv", "scan", "--omit-expiry", "--data-dir", path("backup"), "--as-of", "1410 minutes ago").out);
        assertEquals("", CliRun.success("kv", "scan", "--data-dir", path("backup"), "--as-of", "22 hours ago").out);
    }

    @Test
    void shouldTakeTheSettingsOfTheNodeInEveryCommandThatTakesItsDirectory() throws IOException {
        final EngineContext context = new EngineContext().dataDirectory(dir.resolve("data")).profile("small").set("wal.dir", path("former"))
            .set("snapshot.dir", path("pages")).set("counters.dir", path("counters"));
        try (Cairn cairn = Cairn.open(context)) {
            cairn.engine().takeSnapshot().join();
            cairn.put(bytes("city"), bytes("Turin"));
            CliRun.success("stat", path("data"), "--set", "counters.dir=" + path("counters"));
        }
        Files.move(dir.resolve("former"), dir.resolve("moved"));
        assertTrue(CliRun.refusal(1, "backup", path("data"), "--to", path("backup"), "--snapshot-dir", path("pages")).contains("set wal.dir"));
        final Function<List<String>, String[]> withSettings = command -> Stream.concat(command.stream(), Stream.of("--data-dir", path("data"),
            "--profile", "small", "--set", "wal.dir=" + path("moved"), "--set", "snapshot.dir=" + path("pages"))).toArray(String[]::new);
        for (final String copy : List.of("backup", "checkpoint")) {
            CliRun.success(withSettings.apply(List.of(copy, "--to", path(copy))));
            assertEquals("Turin\n", CliRun.success("kv", "get", "city", "--data-dir", path(copy)).out);
        }
        new Backup(dir.resolve("followed")).sourceLog(dir.resolve("moved")).follow(dir.resolve("data"), dir.resolve("pages")).close();
        for (final String command : List.of("wal dump", "wal verify", "snapshot list", "snapshot show", "snapshot verify", "snapshot take")) {
            CliRun.success(withSettings.apply(List.of(command.split(" "))));
        }
        final String refusal = CliRun.refusal(1, withSettings.apply(List.of("cluster", "recover", "--accept-loss", "--yes")));
        assertTrue(refusal.contains("no cluster"), refusal);
    }

    @Test
    void shouldRestoreEachBackupByWhatWasPrintedForIt() {
        final List<String> cities = List.of("Turin", "Ghent", "Porto");
        final List<String[]> printed = new ArrayList<>();
        for (final String city : cities) {
            try (Cairn cairn = open()) {
                if (city.equals("Ghent")) {
                    cairn.engine().takeSnapshot().join();
                }
                cairn.put(bytes("city"), bytes(city));
                printed.add(CliRun.success("backup", path("data"), "--to", path("backup")).out.split("[ =]"));
            }
        }
        final List<String> lines = CliRun.success("backup", "--list", "--to", path("backup")).out.lines().skip(1).toList();
        for (int i = 0; i < cities.size(); i++) {
            final List<String> listed = List.of(lines.get(i).split(" +"));
            final String name = printed.get(i)[1];
            assertEquals(List.of(name, printed.get(i)[3], printed.get(i)[5]), List.of(listed.get(5), listed.get(1), listed.get(0)));
            CliRun.success("snapshot", "verify", path("backup"), name);
            for (final String choice : List.of("--snapshot=" + name, "--until=" + listed.get(0), "--until=" + listed.get(2))) {
                final String out = CliRun.success("restore", path("backup"), "--to", path("restored"), "--profile", "small", choice).out;
                assertTrue(out.contains(" index=" + listed.get(1)), out);
                assertEquals(cities.get(i) + "\n", CliRun.success("kv", "get", "city", "--data-dir", path("restored")).out);
                IoUtil.delete(dir.resolve("restored").toFile(), false);
            }
        }
        for (int i = 0; i < 2; i++) {
            final String snapshot = printed.get(i)[1].split("\\+")[0];
            final CliRun bare = CliRun.of("restore", path("backup"), "--to", path("bare"), "--profile", "small", "--snapshot", snapshot);
            assertEquals(i == 0 ? 1 : 0, bare.code, "only the empty snapshot is refused");
            assertTrue(bare.err.contains("without the writes after it"), bare.err);
        }
        assertEquals("Turin\n", CliRun.success("kv", "get", "city", "--data-dir", path("bare")).out);
    }

    @Test
    void shouldCheckpointAStoreThatHasOnlyAMovedLog() throws IOException {
        try (Cairn cairn = Cairn.open(new EngineContext().dataDirectory(dir.resolve("data")).profile("small").set("wal.dir", path("former")))) {
            cairn.put(bytes("city"), bytes("Turin"));
        }
        assertEquals(List.of(), files("data/snapshots").stream().filter(Files::isDirectory).toList());
        Files.move(dir.resolve("former"), dir.resolve("moved"));
        CliRun.success("checkpoint", path("data"), "--to", path("checkpoint"), "--profile", "small", "--set", "wal.dir=" + path("moved"));
        assertEquals("Turin\n", CliRun.success("kv", "get", "city", "--data-dir", path("checkpoint")).out);
    }
}
