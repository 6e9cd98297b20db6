package io.cairn.engine.damage;

import io.cairn.engine.Backup;
import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.embedded.EmbeddedKeyValueStore;
import io.cairn.engine.export.ExportReader;
import io.cairn.engine.fixture.Parity;
import io.cairn.engine.readonly.ReadOnlyNode;
import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.format.PageFile;
import io.cairn.wal.LogReader;
import io.cairn.wal.WalException;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.StorageException;
import org.agrona.IoUtil;
import org.agrona.concurrent.SystemEpochClock;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Exports of a killed store on real files, each of which is damaged in turn, compared with a writable open of the same files. */
@Tag("full")
@Timeout(300)
final class DamagedExportTest {
    private static final long SEED = 7;
    private static final int ROWS = 1_200;

    @TempDir
    private static Path root;
    private static Path killed;
    /** The export of all acknowledged rows. */
    private static byte[] whole;

    private enum Damage {
        FLIPPED, SHORTENED, ZEROED, DELETED
    }

    /** What a reader gave: the exported rows, or else null and the reason. */
    private record Outcome(byte[] rows, List<String> warnings, RuntimeException refusal) {
    }

    private static EngineContext context(final Path dir) {
        return new EngineContext().dataDirectory(dir).profile("small").set("wal.segment.size", "64k").set("wal.record.max", "16k")
            .set("wal.segments.ahead", "1").set("snapshot.incremental", "false").set("snapshot.trigger.ratio", "0").set("snapshot.rate", "0")
            .set("snapshot.close.timeout", "0").set("log.trailing.entries", "0").set("log.trailing.bytes", "0").set("snapshot.fallback", "auto");
    }

    /** Leaves a fallback snapshot and a newer one, both without parity, and a log of several segments that begins after entry 1. */
    @BeforeAll
    static void writeAndKill() throws IOException {
        final SplittableRandom random = new SplittableRandom(SEED);
        killed = root.resolve("killed");
        try (Cairn cairn = Cairn.open(context(root.resolve("live")))) {
            for (int row = 0; row < ROWS + 80; row += 4) {
                final WriteBatch batch = new WriteBatch();
                for (int i = row; i < row + 4; i++) {
                    final byte[] value = new byte[1_500];
                    random.nextBytes(value);
                    batch.put(String.format("key%05d", i).getBytes(StandardCharsets.US_ASCII), value);
                }
                cairn.write(batch);
                if (row == ROWS - 40 || row == ROWS) {
                    cairn.engine().takeSnapshot().join();
                }
            }
            whole = export(cairn);
            copyWhenQuiet(root.resolve("live"), killed);
        }
        files(killed).stream().filter(file -> file.endsWith(PageFile.FILE_NAME)).forEach(file -> Parity.delete(killed.resolve(file).getParent()));
    }

    /** Repeats the copy until no background thread has renamed or deleted a file during it, so that it is what a kill leaves. */
    private static void copyWhenQuiet(final Path from, final Path to) {
        for (boolean isCopied = false; !isCopied; ) {
            try {
                final List<Path> before = files(from);
                copy(from, to);
                isCopied = before.equals(files(from)) && new LogReader(new MappedStorageIo(), to.resolve("wal")).firstIndex() > 1;
            } catch (final IOException | UncheckedIOException renamed) {
                // Copy again.
            }
        }
    }

    private static List<Path> files(final Path dir) throws IOException {
        try (Stream<Path> paths = Files.walk(dir)) {
            return paths.filter(Files::isRegularFile).map(dir::relativize).filter(file -> !file.toString().contains("counters")).sorted().toList();
        }
    }

    private static Path copy(final Path from, final Path to) throws IOException {
        IoUtil.delete(to.toFile(), false);
        for (final Path file : files(from)) {
            Files.createDirectories(to.resolve(file).getParent());
            if (file.endsWith("lock")) {
                Files.createFile(to.resolve(file));
            } else {
                Files.copy(from.resolve(file), to.resolve(file));
            }
        }
        return to;
    }

    /** Exports the store, and returns the tables and rows that the export holds. */
    private static byte[] export(final KeyValueStore store) throws IOException {
        final ByteArrayOutputStream rows = new ByteArrayOutputStream();
        final ByteArrayOutputStream out = new ByteArrayOutputStream();
        store.exportTo(out);
        ExportReader.open("the export", new ByteArrayInputStream(out.toByteArray())).read(new ExportReader.Visitor() {
            @Override
            public void onTable(final String name) {
                rows.writeBytes(name.getBytes(StandardCharsets.US_ASCII));
            }

            @Override
            public void onRow(final KeyValueTable.Row row) {
                rows.writeBytes(row.key());
                rows.writeBytes(row.value());
            }
        });
        return rows.toByteArray();
    }

    private static Outcome writable(final Path dir) throws IOException {
        try (Cairn cairn = Cairn.open(context(dir))) {
            return new Outcome(export(cairn), cairn.engine().warnings(), null);
        } catch (final EngineException | WalException | SnapshotException | StorageException refusal) {
            return new Outcome(null, List.of(), refusal);
        }
    }

    /** With the small cache, pages are read only when the export reaches them. */
    private static Outcome readOnly(final Path dir, final boolean hasSmallCache) throws IOException {
        final EffectiveConfiguration configuration =
            EffectiveConfiguration.builder().set("state.cache.size", hasSmallCache ? "1m" : "32m").conclude();
        final List<String> warnings = new ArrayList<>();
        try (ReadOnlyNode node = ReadOnlyNode.open(dir, configuration, new MappedStorageIo(), SystemEpochClock.INSTANCE, false)) {
            node.onWarning(warnings::add);
            return new Outcome(export(EmbeddedKeyValueStore.readOnly(node, null)), warnings, null);
        } catch (final EngineException | WalException | SnapshotException | StorageException refusal) {
            return new Outcome(null, warnings, refusal);
        }
    }

    private static void damage(final Path file, final Damage damage, final SplittableRandom random) throws IOException {
        final byte[] bytes = Files.readAllBytes(file);
        int at = random.nextInt(bytes.length);
        for (int draws = 0; draws < 1_000 && bytes[at] == 0; draws++) {
            at = random.nextInt(bytes.length);
        }
        switch (damage) {
            case FLIPPED -> bytes[at] ^= (byte)(1 << random.nextInt(Byte.SIZE));
            case ZEROED -> Arrays.fill(bytes, at, bytes.length, (byte)0);
            default -> { }
        }
        if (damage == Damage.DELETED) {
            Files.delete(file);
        } else {
            Files.write(file, damage == Damage.SHORTENED ? Arrays.copyOf(bytes, at) : bytes);
        }
    }

    @Tag("soak")
    @Test
    void shouldGiveTheRowsAndWarningsOfAWritableOpenOrRefuse() throws IOException {
        final SplittableRandom random = new SplittableRandom(SEED);
        int refusals = 0;
        int warned = 0;
        for (final Path file : files(killed)) {
            for (final Damage damage : file.endsWith("lock") ? new Damage[0] : Damage.values()) {
                final Path dir = copy(killed, root.resolve("damaged"));
                damage(dir.resolve(file), damage, random);
                final Outcome read = readOnly(dir, random.nextBoolean());
                final Outcome opened = writable(dir);
                final String name = file + " " + damage + ": " + read + " but " + opened;
                assertTrue(read.refusal == null || opened.refusal != null, name);
                if (read.refusal == null) {
                    assertArrayEquals(opened.refusal == null ? opened.rows : whole, read.rows, name);
                    assertTrue(Arrays.equals(whole, read.rows) || !read.warnings.isEmpty(), name);
                    for (final String warning : opened.warnings) {
                        final String place = warning.split("[: ]")[0];
                        assertTrue(!place.contains(file.toString().replace("snapshots/", "")) ||
                            read.warnings.stream().anyMatch(own -> own.startsWith(place)), name);
                    }
                }
                refusals += read.refusal == null ? 0 : 1;
                warned += read.warnings.isEmpty() ? 0 : 1;
            }
        }
        assertTrue(refusals >= 8 && warned >= 8, refusals + " refusals, " + warned + " with warnings");
    }

    @Test
    void shouldContinueAnExportFromTheFallbackAndNameTheRemedyWithoutOne() throws IOException {
        final Path dir = copy(killed, root.resolve("pages"));
        final List<Path> pages = files(dir).stream().filter(file -> file.endsWith(PageFile.FILE_NAME)).map(dir::resolve).toList();
        flipMiddle(pages.get(pages.size() - 1));
        final Outcome read = readOnly(dir, true);
        assertArrayEquals(whole, read.rows, read::toString);
        assertTrue(read.warnings.get(0).contains(" page="), read::toString);

        final Backup backup = new Backup(root.resolve("backup"));
        backup.take(dir);
        assertTrue(backup.report().isCurrent() && backup.report().warnings().get(0).contains(" page="), backup.report()::toString);
        backup.restore(context(root.resolve("restored")));
        assertArrayEquals(whole, writable(root.resolve("restored")).rows);

        pages.subList(0, pages.size() - 1).forEach(DamagedExportTest::flipMiddle);
        assertTrue(readOnly(dir, true).refusal.getMessage().endsWith("or restore a backup"));
    }

    private static void flipMiddle(final Path file) {
        try {
            final byte[] bytes = Files.readAllBytes(file);
            bytes[bytes.length / 2] ^= 1;
            Files.write(file, bytes);
        } catch (final IOException ex) {
            throw new UncheckedIOException(ex);
        }
    }

    @Test
    void shouldSalvageTheEntriesBeforeALostSegmentAndNameTheRest() throws IOException {
        final Path dir = copy(killed, root.resolve("lost"));
        final Path last = files(dir).stream().filter(file -> file.toString().matches("wal/\\d.*")).reduce((one, next) -> next).orElseThrow();
        final long base = Long.parseLong(last.getFileName().toString().split("-")[0]);
        Files.delete(dir.resolve(last));
        assertThrows(WalException.class, () -> Cairn.openReadOnly(context(dir)));

        final List<String> warnings = new ArrayList<>();
        final byte[] salvaged;
        try (KeyValueStore store = Cairn.salvage(context(dir), warnings::add)) {
            assertEquals(base - 1, store.sync());
            salvaged = export(store);
        }
        assertArrayEquals(Arrays.copyOf(whole, salvaged.length), salvaged);
        assertEquals(1, warnings.size());
        assertTrue(warnings.get(0).matches(".*entries " + base + " to \\d+ are missing.*"), warnings::toString);

        final Backup backup = new Backup(root.resolve("stale")).allowStale(true);
        backup.take(dir);
        assertEquals(new Backup.Report(base - 1, backup.report().time(), false, List.of(), warnings), backup.report());
    }
}
