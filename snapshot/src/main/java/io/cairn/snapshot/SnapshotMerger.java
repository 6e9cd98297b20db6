package io.cairn.snapshot;

import io.cairn.snapshot.SnapshotManifest.PageImage;
import io.cairn.snapshot.chain.ChainPages;
import io.cairn.snapshot.chain.SnapshotChain;
import io.cairn.snapshot.directory.SparePageFiles;
import io.cairn.snapshot.format.MachineFiles;
import io.cairn.snapshot.format.SnapshotBuffers;
import io.cairn.snapshot.format.SnapshotLayout;
import io.cairn.snapshot.format.StoredFile;

import java.util.List;

/**
 * Merges a chain into a full snapshot of the same index, or its newest increments into one, from its files, in bounded slices. The result is
 * published beside the chain under a later {@code created}; nothing of the chain is touched. From format 2 on it names the top that it replaces, so
 * increments that were built on that top meanwhile continue it. Crash: as for any snapshot that is being written (see {@link SnapshotBuild}).
 *
 * <p>Owner: the Snapshotter.
 */
final class SnapshotMerger {
    private final SnapshotManifest top;
    private final SnapshotContext context;
    private final SnapshotChain chain;
    private final ChainPages pages;
    private final SnapshotBuild build;
    private long bytesWritten;
    private boolean pagesDone;
    private boolean filesQueued;
    private boolean filesDone;

    /**
     * Opens the chain and the directory of the result, which takes the place of the newest {@code count} elements.
     *
     * @throws SnapshotException if the chain is damaged, with the findings; or any failure of the disk. Nothing is left then.
     */
    SnapshotMerger(
        final SnapshotContext context,
        final SnapshotBuffers buffers,
        final SparePageFiles spares,
        final List<SnapshotManifest> manifests,
        final int count,
        final long createdMs) {
        this.context = context;
        top = manifests.get(0);
        chain = SnapshotReader.open(context, manifests);
        ChainPages opened = null;
        SnapshotBuild started = null;
        try {
            if (!chain.isValid()) {
                throw new SnapshotException("damaged: " + SnapshotFinding.of(chain).get(0));
            }
            opened = new ChainPages(chain, count, SnapshotBuild.exceedsSystemCache(context, top.liveBytes()));
            buffers.live().copyFrom(chain.live());
            buffers.stored().reset(chain.live().pageCount());
            opened.addTo(buffers.stored());
            final SnapshotManifest base = count < manifests.size() ? manifests.get(count) : null;
            started = new SnapshotBuild(context, buffers, manifest(top, base, buffers.stored().cardinality(), createdMs));
            started.open(spares);
        } catch (final RuntimeException e) {
            if (started != null) {
                started.discard();
            }
            if (opened != null) {
                opened.close();
            }
            chain.close();
            throw chain.isValid() ? e : new DamagedChainException(chain, e);
        }
        pages = opened;
        build = started;
    }

    private static SnapshotManifest.Builder manifest(
        final SnapshotManifest top, final SnapshotManifest base, final int stored, final long createdMs) {
        final PageImage image = top.pages();
        final SnapshotManifest.Builder manifest = new SnapshotManifest.Builder();
        manifest.formatVersion = top.formatVersion();
        manifest.index = top.index();
        manifest.term = top.term();
        manifest.timestampMs = top.timestampMs();
        manifest.createdMs = createdMs;
        manifest.walChain = top.walChain();
        manifest.clusterId = top.clusterId();
        manifest.machineName = top.machineName();
        manifest.machineVersion = top.machineVersion();
        manifest.configuration = top.configuration();
        manifest.pages = new PageImage(image.epoch(), image.catalogRoot(), image.pageSize(), image.pageCount(), image.livePages(), stored);
        manifest.base = base == null ? null : ManifestText.reference(base);
        manifest.replaced = canRunBesideSnapshots(top.formatVersion()) ? ManifestText.reference(top) : null;
        return manifest;
    }

    /** Whether a merged snapshot of a format can say which one it replaces. */
    static boolean canRunBesideSnapshots(final int formatVersion) {
        return formatVersion > SnapshotLayout.FIRST_VERSION;
    }

    SnapshotManifest top() {
        return top;
    }

    long bytesWritten() {
        return bytesWritten;
    }

    /**
     * One slice.
     *
     * @return what was published, or null while there is more to do.
     * @throws DamagedChainException if a page of the chain is damaged.
     */
    SnapshotManifest doWork() {
        try {
            return step();
        } catch (final RuntimeException e) {
            cancel();
            throw chain.isValid() ? e : new DamagedChainException(chain, e);
        }
    }

    private SnapshotManifest step() {
        if (!pagesDone) {
            final int written = build.pagesSlice(pages);
            pagesDone = written < 0;
            bytesWritten += Math.max(0, written);
        } else if (!filesQueued) {
            filesQueued = true;
            for (final StoredFile file : MachineFiles.of(top.layout())) {
                final String name = file.name().substring(MachineFiles.DIRECTORY.length() + 1);
                build.machine().copy(context.dir().resolve(top.name()).resolve(file.name()), name);
            }
        } else if (!filesDone) {
            final int copied = build.machine().adoptSlice();
            filesDone = copied < 0;
            bytesWritten += Math.max(0, copied);
        } else {
            build.machine().requireSame(MachineFiles.of(top.layout()));
            final SnapshotManifest merged = build.publish();
            pages.close();
            chain.close();
            return merged;
        }
        return null;
    }

    /** Gives up and removes what was written. */
    void cancel() {
        pages.close();
        build.discard();
        chain.close();
    }

    /** A chain that cannot be merged because it is damaged. */
    static final class DamagedChainException extends RuntimeException {
        private static final long serialVersionUID = 1L;
        private final transient List<String> names;
        private final transient List<SnapshotFinding> findings;

        DamagedChainException(final SnapshotChain chain, final RuntimeException cause) {
            super(cause.getMessage(), cause);
            names = chain.damaged();
            findings = SnapshotFinding.of(chain);
        }

        List<String> names() {
            return names;
        }

        List<SnapshotFinding> findings() {
            return findings;
        }
    }
}
