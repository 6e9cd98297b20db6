package io.cairn.snapshot;

import io.cairn.snapshot.catalog.DamagedChainException;
import io.cairn.snapshot.catalog.ManifestText;
import io.cairn.snapshot.catalog.ReadPace;
import io.cairn.snapshot.catalog.Repairs;
import io.cairn.snapshot.catalog.SnapshotCatalog;
import io.cairn.snapshot.catalog.SnapshotCatalogReader;
import io.cairn.snapshot.catalog.SnapshotContext;
import io.cairn.snapshot.catalog.SnapshotFinding;
import io.cairn.snapshot.chain.ChainUsage;
import io.cairn.snapshot.format.MachineFiles;
import io.cairn.snapshot.format.PageBitmap;
import io.cairn.snapshot.format.PageEncoder;
import io.cairn.snapshot.format.SnapshotBuffers;
import io.cairn.snapshot.plan.CleaningPace;
import io.cairn.snapshot.store.SnapshotRewrite;
import io.cairn.snapshot.write.Cleaning;
import io.cairn.snapshot.write.SnapshotBuild;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;
import java.util.List;

/**
 * Copies the live pages of a snapshot into an empty directory, as a chain of small files. Cleaning a file takes as much free space as the file has
 * live bytes, so a large file on a small volume would leave no room for writes.
 *
 * <p>The result is what a compaction of the source would leave. Only its last element is restorable, so the caller must start over after a crash.
 * Not thread-safe.
 */
final class SnapshotSplit {
    private static final int PARTS = 32;

    /** A file is too large if it exceeds the space that a plain copy would leave free, divided by this. */
    private static final int FREE_BYTES_PER_FILE_BYTE = 4;

    private final SnapshotContext source;
    private final SnapshotContext target;
    private final List<SnapshotManifest> chain;
    private final SnapshotManifest top;

    /** @param name a restorable snapshot in {@code sourceDir}. */
    SnapshotSplit(final StorageIo sourceIo, final Path sourceDir, final String name, final StorageIo io, final Path targetDir) {
        source = new SnapshotContext().dir(sourceDir).storageIo(sourceIo);
        target = new SnapshotContext().dir(targetDir).storageIo(io).spaceReserveBytes(0);
        final SnapshotCatalog catalog = new SnapshotCatalog();
        new SnapshotCatalogReader(source, catalog).readAll();
        top = catalog.get(name);
        chain = top == null ? null : catalog.chain(top);
    }

    /**
     * Returns true if the chain can be split, and has a file that the target could hardly clean, or more dead pages than it has room for. The target
     * directory must exist.
     */
    boolean isNeeded(final long limitBytes) {
        if (chain == null || !top.layout().header().hasRecords() || !MachineFiles.of(top.layout()).isEmpty()) {
            return false;
        }
        final long largestBytes = chain.stream().mapToLong(SnapshotManifest::storedBytes).max().orElse(0);
        final long deadBytes = chain.stream().mapToLong(SnapshotManifest::contentBytes).sum() - top.liveStoredBytes();
        final long leftBytes = Math.min(limitBytes, target.usableBytes()) - diskBytes(chain);
        return largestBytes > Math.max(2 * partBytes(), leftBytes / FREE_BYTES_PER_FILE_BYTE) || deadBytes > Math.max(partBytes(), leftBytes);
    }

    /** Returns the damage in the source that {@link #run} has repaired from parity. */
    List<SnapshotFinding> repairs() {
        return source.repairs.pending().stream().map(Repairs::describe).toList();
    }

    /** Returns the disk space of the snapshots in the target directory. */
    long targetBytes() {
        final SnapshotCatalog catalog = new SnapshotCatalog();
        new SnapshotCatalogReader(target, catalog).readAll();
        return diskBytes(catalog.withParts());
    }

    private long diskBytes(final List<SnapshotManifest> snapshots) {
        return snapshots.stream().mapToLong(target::diskBytes).sum();
    }

    private long partBytes() {
        return Math.max(top.pages().pageSize(), top.liveStoredBytes() / PARTS);
    }

    /**
     * Writes the parts. Each page is verified as it is copied.
     *
     * @throws SnapshotException if the source is damaged.
     */
    void run(final ReadPace pace, final SnapshotCopy.Progress progress) {
        final ChainUsage usage = new ChainUsage(source.chainSource());
        final PageBitmap copied = new PageBitmap();
        copied.reset(top.pages().pageCount());
        final PageEncoder encoder = new PageEncoder(top.pages().pageSize(), top.formatVersion());
        try (encoder; SnapshotBuffers buffers = new SnapshotBuffers(target.sliceBytes())) {
            SnapshotRewrite.findLivePages(usage, chain, buffers.live());
            final Parts parts = new Parts(buffers, pace, progress);
            while (copied.cardinality() < buffers.live().cardinality()) {
                try (Cleaning cleaning = new Cleaning(source, usage, chain, buffers.live(), copied)) {
                    cleaning.open(new CleaningPace.Choice(partBytes(), 0), encoder);
                    parts.write(cleaning);
                }
            }
        } catch (final DamagedChainException damage) {
            throw new SnapshotException(source.dir() + ": " + damage.findings().get(0), damage);
        }
    }

    private final class Parts {
        private final SnapshotBuffers buffers;
        private final ReadPace pace;
        private final SnapshotCopy.Progress progress;
        private SnapshotManifest first;
        private SnapshotManifest previous = top;
        private long copiedBytes;

        Parts(final SnapshotBuffers buffers, final ReadPace pace, final SnapshotCopy.Progress progress) {
            this.buffers = buffers;
            this.pace = pace;
            this.progress = progress;
        }

        void write(final Cleaning cleaning) {
            buffers.stored().copyFrom(cleaning.copied);
            final SnapshotManifest.Builder manifest = SnapshotRewrite.describeSameState(top, buffers.stored().cardinality());
            manifest.createdMs = previous.createdMs() + 1;
            cleaning.setChainBounds(manifest);
            final boolean isLast = manifest.base == null;
            manifest.oldest = isLast && first != null ? first.name() : manifest.oldest;
            manifest.base = isLast && first == null ? null : ManifestText.reference(previous);
            manifest.liveRecordBytes += copiedBytes;
            final SnapshotBuild build = new SnapshotBuild(target, buffers, manifest, cleaning.copiedBytes);
            try {
                build.open();
                for (int written = build.pagesSlice(cleaning); written >= 0; written = build.pagesSlice(cleaning)) {
                    pace.onRead(written);
                }
                previous = build.publish();
            } catch (final RuntimeException failure) {
                build.discard();
                throw failure;
            }
            first = first == null ? previous : first;
            copiedBytes += cleaning.copiedBytes;
            progress.onCopied(top.name(), isLast ? top.liveStoredBytes() : Math.min(copiedBytes, top.liveStoredBytes()), top.liveStoredBytes());
        }
    }
}
