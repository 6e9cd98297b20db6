package io.cairn.engine.fuzz;

import io.cairn.fsm.StateDigest;
import io.cairn.fsm.page.PageArena;
import io.cairn.fsm.page.PageDescriptor;
import io.cairn.fsm.page.PageStateException;
import io.cairn.fsm.page.Pin;
import io.cairn.fsm.page.Tables;
import io.cairn.memory.AnonymousExtentSource;
import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.SnapshotContext;
import io.cairn.snapshot.catalog.SnapshotVerifier;
import io.cairn.snapshot.directory.SnapshotNames;
import io.cairn.snapshot.format.FileBytes;
import io.cairn.snapshot.format.PageIndex;
import io.cairn.snapshot.format.PageRecord;
import io.cairn.snapshot.store.LoadedSnapshot;
import io.cairn.snapshot.store.PageCache;
import io.cairn.snapshot.store.RestoreReport;
import io.cairn.snapshot.store.SnapshotStore;
import io.cairn.snapshot.write.SnapshotRequest;
import io.cairn.snapshot.write.SnapshotWriter;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.io.StorageException;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * What format 3 adds to the index and the manifest, with valid checksums: the encodings and lengths of records, {@code oldest} and
 * {@code live-stored-bytes}, in the newest snapshot of a chain that has parts. It is verified, restored, built on and compacted.
 *
 * <pre>
 *   u8 mode (1 = into a page cache) | edits: u8 kind, u8 rank of a page or number of a directory, i64 value
 * </pre>
 */
public final class ChainFuzz implements FuzzTarget {
    private static final Path DIR = Path.of("/data/snapshots");
    private static final int PAGE_SIZE = 256;
    private static final int PAGES_MAX = 1 << 10;
    private static final int KEYS = 150;
    private static final int EDITS_MAX = 4;
    private static final int CYCLES_MAX = 10_000;

    private enum Edit { ENTRY, ENCODING, BOUNDARY, OLDEST, LIVE_STORED_BYTES }

    private final SimulatedStorageIo base = new SimulatedStorageIo(1);
    private final Map<Long, Long> digests = new HashMap<>();
    private final SnapshotManifest top;

    /** Writes the chain. */
    public ChainFuzz() {
        final SplittableRandom random = new SplittableRandom(1);
        try (SnapshotStore store = open(base); PageArena arena = newArena(PAGE_SIZE)) {
            final Tables tables = new Tables(arena);
            tables.create("$t");
            for (long index = 1; store.list().size() == store.listWithParts().size() || !store.newest().orElseThrow().isIncremental(); index++) {
                assertTrue(index < 100);
                random.ints(index == 1 ? 4 * KEYS : 8, 0, KEYS).forEach(key -> put(tables, key, random));
                digests.put(index, digest(tables));
                assertEquals(SnapshotWriter.State.PUBLISHED, take(store, tables, index).state());
                store.removeExpendable();
            }
            top = store.newest().orElseThrow();
        }
    }

    private static SnapshotStore open(final SimulatedStorageIo disk) {
        return new SnapshotStore(new SnapshotContext().dir(DIR).storageIo(disk).sliceBytes(64 << 10).forceBytes(64 << 10).spaceReserveBytes(0)
            .incrementPercentMax(100).smallStateBytes(512).chainMax(16).preloadBytes(0).verifyStructure(true).conclude());
    }

    private static PageArena newArena(final int pageSize) {
        return new PageArena(new AnonymousExtentSource(false), pageSize, 64, PAGES_MAX);
    }

    private static void put(final Tables tables, final int key, final SplittableRandom random) {
        final UnsafeBuffer bytes = new UnsafeBuffer(new byte[key % 25 == 0 ? PAGE_SIZE - PageDescriptor.HEADER_LENGTH : 24]);
        if (key < KEYS / 2) {
            random.nextBytes(bytes.byteArray());
        }
        bytes.putInt(0, key, ByteOrder.BIG_ENDIAN);
        tables.table("$t").put(bytes, 0, Integer.BYTES, bytes, 0, bytes.capacity());
    }

    private static long digest(final Tables tables) {
        tables.freeze();
        try (Pin pin = tables.pinNewest()) {
            return StateDigest.of(tables.view(pin), 0, true);
        }
    }

    private static SnapshotWriter take(final SnapshotStore store, final Tables tables, final long index) {
        tables.freeze();
        final SnapshotWriter writer = store.begin(new SnapshotRequest(index, 1, 1_000 + index).pages(tables, tables.pinNewest()));
        for (int i = 0; !writer.isDone(); i++) {
            assertTrue(i < CYCLES_MAX);
            writer.doWork(i);
        }
        return writer;
    }

    @Override
    public List<byte[]> seeds() {
        final List<byte[]> seeds = new ArrayList<>();
        final long[] values = {1, -1, PAGE_SIZE + 1, Long.MAX_VALUE, Long.MIN_VALUE};
        for (int mode = 0; mode < 2; mode++) {
            seeds.add(new byte[] {(byte)mode});
            for (final Edit edit : Edit.values()) {
                for (int i = 0; i < values.length; i++) {
                    final ByteBuffer seed = ByteBuffer.allocate(3 + Long.BYTES).order(ByteOrder.LITTLE_ENDIAN);
                    seeds.add(seed.put((byte)mode).put((byte)edit.ordinal()).put((byte)i).putLong(values[i]).array());
                }
            }
        }
        return seeds;
    }

    @Override
    public int rounds() {
        return 100;
    }

    @Override
    public long allocationMax(final int length) {
        // Copies of the disk, and the files of new snapshots.
        return 24L << 20;
    }

    @Override
    public void accept(final byte[] input) {
        final Draw draw = new Draw(input);
        final boolean isCached = (draw.u8() & 1) != 0;
        try (SimulatedStorageIo disk = base.afterProcessCrash()) {
            final DiskEdits edits = new DiskEdits(disk);
            boolean hasSamePages = true;
            for (int i = 0; i < EDITS_MAX && draw.hasMore(); i++) {
                final Edit edit = Edit.values()[draw.u8() % Edit.values().length];
                edit(disk, edits, edit, draw.u8(), draw.i64());
                hasSamePages &= edit == Edit.OLDEST || edit == Edit.LIVE_STORED_BYTES;
            }
            new SnapshotFuzz.SnapshotSeal(disk, edits, DIR).sealAll();
            final List<?> findings = new SnapshotVerifier(disk).verifyChain(DIR, top.name(), new HashMap<>());
            assertTrue(input.length > 1 || findings.isEmpty(), findings::toString);
            try (SnapshotStore store = open(disk)) {
                use(store, isCached, hasSamePages);
            }
            assertEquals(0, disk.openHandles(), "files stay open");
        }
    }

    private void edit(final SimulatedStorageIo disk, final DiskEdits edits, final Edit edit, final int number, final long value) {
        final Path index = DIR.resolve(top.name()).resolve(PageIndex.FILE_NAME);
        final int rank = number % top.pages().storedPages();
        final int at = 80 + 2 * Long.BYTES * ((top.pages().pageCount() + 63) / 64) + Long.BYTES * rank + Integer.BYTES;
        final int entry = edits.read(index, at, Integer.BYTES).getInt(0, ByteOrder.LITTLE_ENDIAN);
        switch (edit) {
            case ENTRY -> edits.putInt(index, at, (int)value);
            case ENCODING -> edits.putInt(index, at, PageRecord.entry((int)value & 3, PageRecord.length(entry)));
            case BOUNDARY -> {
                // The lengths still add up to that of the file.
                final int next = edits.read(index, at + Long.BYTES, Integer.BYTES).getInt(0, ByteOrder.LITTLE_ENDIAN);
                edits.putInt(index, at, entry + (byte)value);
                edits.putInt(index, at + Long.BYTES, next - (byte)value);
            }
            case OLDEST -> {
                final List<String> names = disk.list(DIR);
                setLine(disk, "oldest", value < 0 ? SnapshotNames.of(number, 1, 1) : names.get(number % names.size()));
            }
            default -> setLine(disk, "live-stored-bytes", Long.toString(value));
        }
    }

    private void setLine(final SimulatedStorageIo disk, final String key, final String value) {
        final Path file = DIR.resolve(top.name()).resolve(SnapshotManifest.FILE_NAME);
        final String text = new String(FileBytes.readAll(disk, file, 1 << 15), StandardCharsets.US_ASCII);
        disk.delete(file);
        FileBytes.writeAll(disk, file, text.replaceFirst("\n" + key + "=.*", "\n" + key + "=" + value).getBytes(StandardCharsets.US_ASCII));
    }

    /** The fallback is never touched, so something is restored. A failure afterwards must be one that the product names. */
    private void use(final SnapshotStore store, final boolean isCached, final boolean hasSamePages) {
        final RestoreReport report = store.restoreNewest((pageSize, pageCount) ->
            isCached ? new PageCache(16 * PAGE_SIZE, pageSize, 1 << 16, false).newArena(PAGES_MAX) : newArena(pageSize));
        final LoadedSnapshot loaded = report.loaded().orElseThrow();
        final long index = loaded.manifest().index();
        assertTrue(index == top.index() || !report.findings().isEmpty(), "fell back in silence");
        try (PageArena arena = loaded.tables().arena()) {
            assertTrue(digest(loaded.tables()) == digests.get(index) || !hasSamePages && index == top.index(), "a state that never was");
            put(loaded.tables(), KEYS, null);
            store.upkeep().cleaningRoomBytes();
            store.upkeep().compact(index + 1);
            final SnapshotWriter writer = take(store, loaded.tables(), index + 1);
            final Throwable cause = writer.failure() == null ? null : writer.failure().getCause();
            assertTrue(
                cause == null || cause instanceof StorageException || cause instanceof SnapshotException || cause instanceof PageStateException,
                () -> String.valueOf(cause));
            for (int i = 0; store.doWork(i) > 0; i++) {
                assertTrue(i < CYCLES_MAX, "the compaction never ends");
            }
            assertEquals(List.of(), store.setAsideDamaged(arena));
        }
    }

    @Override
    public void close() {
        base.close();
    }
}
