package io.cairn.snapshot.store;

import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.SnapshotContext;
import io.cairn.snapshot.catalog.SnapshotVerifier;
import io.cairn.snapshot.format.PageFile;
import io.cairn.snapshot.parity.ParityLayout;
import io.cairn.snapshot.write.SnapshotWriter;
import io.cairn.wal.io.SimulatedStorageIo;

import java.nio.file.Path;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A store over a simulated disk, driven by hand. */
public final class StoreFixture {
    public static final Path DIR = Path.of("/data/snapshots");
    private static final int CYCLES_MAX = 1_000_000;

    private StoreFixture() {
    }

    public static SnapshotContext context(final SimulatedStorageIo io) {
        return new SnapshotContext().dir(DIR).storageIo(io).clusterId(42).sliceBytes(64 << 10).forceBytes(64 << 10).spaceReserveBytes(0)
            .incrementPercentMax(100);
    }

    public static SnapshotWriter.State drive(final SnapshotWriter writer) {
        for (int i = 0; i < CYCLES_MAX && !writer.isDone(); i++) {
            writer.doWork(i);
        }
        assertTrue(writer.isDone());
        return writer.state();
    }

    /** Takes a snapshot and requires it to succeed. */
    public static SnapshotManifest take(final SnapshotStore store, final TestState state, final long index, final boolean incremental) {
        final SnapshotWriter writer = store.begin(state.request(index).incremental(incremental));
        final SnapshotWriter.State end = drive(writer);
        assertEquals(SnapshotWriter.State.PUBLISHED, end, () -> String.valueOf(writer.failure()));
        return writer.manifest().orElseThrow();
    }

    /** Background work until there is none. */
    public static void settle(final SnapshotStore store) {
        int i = 0;
        while (store.doWork(i) > 0 && i < CYCLES_MAX) {
            i++;
        }
        assertTrue(i < CYCLES_MAX, "background work never ends");
    }

    /** Compacts up to the newest snapshot and requires it to succeed. */
    public static void compact(final SnapshotStore store) {
        store.upkeep().compact(store.newestIndex());
        settle(store);
        assertTrue(store.upkeep().isCompacted(), store::lastError);
        store.upkeep().compact(0);
    }

    /** The newest snapshot and all that it needs, the oldest first. */
    public static List<SnapshotManifest> chain(final SnapshotStore store) {
        try (SnapshotLease lease = store.lease(store.newest().orElseThrow())) {
            return lease.manifests();
        }
    }

    /** Deletes the parity of the snapshot that a file belongs to. */
    static void removeParity(final SimulatedStorageIo io, final Path file) {
        final Path parity = (file.getParent().endsWith("machine") ? file.getParent() : file).resolveSibling(ParityLayout.FILE_NAME);
        if (io.files().contains(parity)) {
            io.damageByLoss(parity);
        }
    }

    public static void damageBeyondRepair(final SimulatedStorageIo io, final Path file, final int offset, final byte value) {
        removeParity(io, file);
        io.damage(file, offset, value);
    }

    /** Damages every page record of a snapshot beyond repair. */
    public static void damagePages(final SimulatedStorageIo io, final SnapshotManifest manifest) {
        final Path file = DIR.resolve(manifest.name()).resolve(PageFile.FILE_NAME);
        removeParity(io, file);
        for (int offset = PageFile.HEADER_LENGTH; offset < io.sizeOf(file); offset += 16) {
            io.damage(file, offset, (byte)~io.byteAt(file, offset));
        }
    }

    static List<Long> indexes(final SnapshotStore store) {
        return store.list().stream().map(SnapshotManifest::index).distinct().toList();
    }

    /** Restores the newest and requires that nothing was skipped. */
    public static LoadedSnapshot restore(final SnapshotStore store) {
        final RestoreReport report = store.restoreNewest(TestState::newArena);
        assertEquals(List.of(), report.findings());
        return report.loaded().orElseThrow();
    }

    /** Verifies every published snapshot. */
    public static void verifyAll(final SimulatedStorageIo io) {
        final SnapshotVerifier verifier = new SnapshotVerifier(io);
        for (final String name : verifier.names(DIR)) {
            assertEquals(List.of(), verifier.verify(DIR, name));
        }
    }
}
