package io.cairn.engine.cli;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.status.EngineCounter;
import io.cairn.wal.WalException;
import io.cairn.wal.WalInspector;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.disk.FileTrees;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The commands that read a directory whose log has a damaged entry, without and with {@code --salvage}. */
final class SalvageTest {
    @Test
    @Tag("full")
    void shouldRefuseADamagedLogUnlessAskedToSalvageIt(@TempDir final Path dir) throws IOException {
        final String data = dir.resolve("data").toString();
        final long damagedIndex;
        try (Cairn cairn = Cairn.open(new EngineContext().dataDirectory(Path.of(data)).profile("small").set("snapshot.close.timeout", "0"))) {
            cairn.put("a".getBytes(US_ASCII), "kept".getBytes(US_ASCII));
            damagedIndex = cairn.put("b".getBytes(US_ASCII), "to be damaged".getBytes(US_ASCII));
            cairn.put("c".getBytes(US_ASCII), "lost".getBytes(US_ASCII));
        }
        final Path segment = new WalInspector(new MappedStorageIo(), Path.of(data, "wal")).segments().get(0).file();
        Files.writeString(segment, Files.readString(segment, ISO_8859_1).replace("to be damaged", "is now broken"), ISO_8859_1);

        final String export = dir.resolve("export").toString();
        final String refusal = CliRun.refusal(1, "export", "--data-dir", data, export);
        assertTrue(refusal.contains("index " + damagedIndex + ": ") && refusal.contains("--salvage"), refusal);
        assertTrue(CliRun.refusal(2, "kv", "--data-dir", data, "--salvage", "put", "k", "v").contains("--salvage is for"));

        final String warning = "cairn: warning: the log is damaged: entries " + damagedIndex + " to ";
        for (final List<String> command : List.of(
            List.of("rows=1 ", "export", "--data-dir", data, "--salvage", export),
            List.of("a\tkept\n", "kv", "--data-dir", data, "scan", "--salvage"),
            List.of("entry " + (damagedIndex - 1) + ", the rest is damaged", "wal", "replay", data, "--salvage"),
            List.of("index=" + (damagedIndex - 1) + " ", "checkpoint", data, "--to", dir.resolve("copy").toString(), "--allow-stale"))) {
            final CliRun run = CliRun.of(command.subList(1, command.size()).toArray(String[]::new));
            assertTrue(run.out.contains(command.get(0)) && run.err.contains(warning), command + ": " + run.out + run.err);
        }
    }

    @Test
    @Tag("full")
    void shouldLeadFromADamagedLastWriteToAWorkingStoreAsTheRefusalSays(@TempDir final Path dir) throws IOException {
        final Path data = dir.resolve("data");
        final Path killed = dir.resolve("killed");
        try (Cairn cairn = Cairn.open(new EngineContext().dataDirectory(data).profile("small"))) {
            cairn.put("a".getBytes(US_ASCII), "kept".getBytes(US_ASCII));
            cairn.put("b".getBytes(US_ASCII), "to be damaged".getBytes(US_ASCII));
            copyAsAKillLeavesIt(data, killed);
        }
        FileTrees.delete(data);
        Files.move(killed, data);
        final Path segment = new WalInspector(new MappedStorageIo(), data.resolve("wal")).segments().get(0).file();
        final String sound = Files.readString(segment, ISO_8859_1);
        Files.writeString(segment, sound.substring(0, 4096) + "?".repeat(8192) + sound.substring(12_288), ISO_8859_1);
        assertInstanceOf(WalException.class, assertThrows(EngineException.class, () -> Cairn.open(data)).getCause());
        Files.writeString(segment, sound.replace("to be damaged", "to be damagee"), ISO_8859_1);

        final String refusal = CliRun.refusal(1, "kv", "--data-dir", data.toString(), "put", "k", "v");
        assertTrue(refusal.contains(segment + ": ") && refusal.contains("cairn checkpoint --allow-stale"), refusal);
        CliRun.refusal(1, "kv", "--data-dir", data.toString(), "scan");
        CliRun.refusal(1, "backup", data.toString(), "--to", dir + "/backup");
        CliRun.refusal(1, "checkpoint", data.toString(), "--to", dir + "/new");
        assertEquals(1, CliRun.of("wal", "verify", data.toString()).code);
        assertEquals(0, CliRun.of("checkpoint", data.toString(), "--to", dir + "/new", "--allow-stale").code);
        CliRun.success("kv", "--data-dir", dir + "/new", "put", "k", "v");
        assertEquals("a\tkept\nk\tv\n", CliRun.success("kv", "--data-dir", dir + "/new", "scan").out);
    }

    /** Copies the file {@code stable} before the segments, so that it tells of no later entry. The allocator may rename its files meanwhile. */
    private static void copyAsAKillLeavesIt(final Path data, final Path copy) throws IOException {
        Files.createDirectories(copy.resolve("wal"));
        for (final Path from : List.of(data, data.resolve("wal"))) {
            try (Stream<Path> files = Files.list(from)) {
                for (final Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    if (!file.endsWith("wal") && !file.endsWith("lock") && !file.getFileName().toString().startsWith("spare-")) {
                        Files.copy(file, copy.resolve(data.relativize(file)));
                    }
                }
            }
        }
    }

    @Test
    @Tag("full")
    @Timeout(120)
    void shouldLeadFromTheAlertToAWorkingStoreAsTheManualSays(@TempDir final Path dir) throws IOException {
        final Map<String, String> paths = Map.of("DIR", dir + "/data", "NEW", dir + "/new", "salvaged.export", dir + "/salvaged.export");
        final NavigableMap<byte[], byte[]> source = fillAndDamage(dir.resolve("data"));
        try (Cairn cairn = Cairn.open(dir.resolve("data"))) {
            while (cairn.engine().status().counters().stream().noneMatch(each -> each.counter() == EngineCounter.PAGES_LOST && each.value() == 1)) {
                assertFalse(Thread.interrupted(), "the alert is not raised");
            }
        }
        assertTrue(CliRun.of("kv", "--data-dir", paths.get("DIR"), "put", "k", "v").err.contains("export --salvage"));
        final CliRun plain = CliRun.of("export", "--data-dir", paths.get("DIR"), paths.get("salvaged.export"));
        assertTrue(plain.code == 1 && plain.err.contains("export --salvage"), plain.err);

        final String section = Files.readString(Path.of("../../docs/recovery.md")).split("### Pages are lost")[1];
        final List<CliRun> runs = section.split("```")[1].lines().map(String::strip).filter(line -> line.startsWith("cairn "))
            .map(line -> CliRun.of(Stream.of(line.split(" ")).skip(1).map(word -> paths.getOrDefault(word, word)).toArray(String[]::new))).toList();
        runs.forEach(run -> assertTrue(run.code == 0 && run.out.contains("salvaged=true"), run.out + run.err));
        assertTrue(runs.get(0).err.contains("lost in table 'default': the keys from 'row"), runs.get(0).err);
        assertTrue(runs.get(0).err.contains("not applied: entr"), runs.get(0).err);

        final String json = CliRun.of("--json", "export", "--salvage", "--data-dir", paths.get("DIR"), dir + "/again").out;
        try (Cairn cairn = Cairn.open(dir.resolve("new"))) {
            assertTrue(cairn.count() < source.size() && cairn.count() > source.size() * 0.9);
            Pattern.compile("fromHex\\W+(\\w+)\\W+toHex\\W+(\\w+)").matcher(json).results()
                .forEach(lost -> cairn.putAll(source.subMap(HexFormat.of().parseHex(lost.group(1)), HexFormat.of().parseHex(lost.group(2)))));
            source.forEach((key, value) -> assertArrayEquals(value, cairn.get(key)));
        }
    }

    private static NavigableMap<byte[], byte[]> fillAndDamage(final Path data) throws IOException {
        final NavigableMap<byte[], byte[]> rows = new TreeMap<>(Arrays::compareUnsigned);
        for (int i = 10_000; i < 20_000; i++) {
            new SplittableRandom(i).nextBytes(rows.computeIfAbsent(("row" + i).getBytes(US_ASCII), key -> new byte[500]));
        }
        final Path pages;
        try (Cairn cairn = Cairn.open(new EngineContext().dataDirectory(data).set("snapshot.trigger.ratio", "0"))) {
            cairn.putAll(rows);
            cairn.engine().compact().join();
            pages = data.resolve("snapshots").resolve(cairn.engine().takeSnapshot().join().name()).resolve("pages.dat");
            rows.keySet().forEach(key -> cairn.putIfAbsentAsync(key, key, Duration.ofDays(1)));
        }
        try (RandomAccessFile file = new RandomAccessFile(pages.toFile(), "rw")) {
            file.seek(file.length() / 2);
            file.write(new byte[128 << 10]);
        }
        return rows;
    }
}
