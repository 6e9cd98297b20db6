package io.cairn.snapshot.store;

import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.SnapshotManifest.PageImage;
import io.cairn.snapshot.catalog.SnapshotContext;
import io.cairn.snapshot.chain.ChainUsage;
import io.cairn.snapshot.format.MachineFiles;
import io.cairn.snapshot.format.PageBitmap;
import io.cairn.snapshot.format.PageEncoder;
import io.cairn.snapshot.format.SnapshotBuffers;
import io.cairn.snapshot.format.StoredFile;
import io.cairn.snapshot.write.ChainMaintenance;
import io.cairn.snapshot.write.Cleaning;
import io.cairn.snapshot.write.SnapshotBuild;
import org.agrona.CloseHelper;

import java.util.List;

/**
 * One compaction step. It writes a new snapshot of the same state as the newest one, by copying the live pages of the chain's oldest files. The
 * result has the same index and a later creation time. Crash safety follows from {@link io.cairn.snapshot.directory.Publication}. Runs on the
 * Snapshotter.
 */
public final class SnapshotRewrite {
    private final SnapshotContext context;
    private final SnapshotManifest top;
    private final SnapshotBuffers buffers;
    private final PageEncoder encoder;
    private Cleaning cleaning;
    private SnapshotBuild build;
    private long bytesWritten;
    private boolean arePagesDone;
    private boolean areFilesQueued;
    private boolean areFilesDone;

    /**
     * Chooses the pages to copy and creates the files. Any exception deletes what was written.
     *
     * @throws io.cairn.snapshot.catalog.DamagedChainException if the chain is damaged.
     */
    SnapshotRewrite(
        final SnapshotContext context, final SnapshotInventory inventory, final ChainMaintenance maintenance, final List<SnapshotManifest> chain) {
        this.context = context;
        top = chain.get(0);
        buffers = new SnapshotBuffers(context.sliceBytes());
        encoder = new PageEncoder(top.pages().pageSize(), top.formatVersion());
        try {
            open(inventory, maintenance, chain);
        } catch (final RuntimeException e) {
            cancel();
            throw e;
        }
    }

    private void open(final SnapshotInventory inventory, final ChainMaintenance maintenance, final List<SnapshotManifest> chain) {
        findLivePages(maintenance.usage, chain, buffers.live());
        buffers.stored().reset(top.pages().pageCount());
        cleaning = new Cleaning(context, maintenance.usage, chain, buffers.live(), buffers.stored());
        cleaning.open(maintenance.chooseStep(chain, cleaning.neededBytes()), encoder);

        final SnapshotManifest.Builder manifest = describeSameState(top, buffers.stored().cardinality());
        manifest.createdMs = inventory.unusedCreatedMs(top.index(), top.term(), top.createdMs() + 1);
        cleaning.setChainBounds(manifest);
        build = new SnapshotBuild(context, buffers, manifest, cleaning.copiedBytes + top.machineBytes());
        build.open();
    }

    /** Makes {@code usage} describe the chain, and {@code live} hold its live pages. */
    public static void findLivePages(final ChainUsage usage, final List<SnapshotManifest> chain, final PageBitmap live) {
        final int pageCount = chain.get(0).pages().pageCount();
        Cleaning.updateUsage(usage, chain);
        live.reset(pageCount);
        for (int page = 0; page < pageCount; page++) {
            if (usage.depth(page) >= 0) {
                live.add(page);
            }
        }
    }

    /** Starts the manifest of another snapshot of the same state. Its creation time and its base are not set. */
    public static SnapshotManifest.Builder describeSameState(final SnapshotManifest top, final int storedPages) {
        final PageImage image = top.pages();
        final SnapshotManifest.Builder manifest = new SnapshotManifest.Builder();
        manifest.formatVersion = top.formatVersion();
        manifest.index = top.index();
        manifest.term = top.term();
        manifest.timestampMs = top.timestampMs();
        manifest.walChain = top.walChain();
        manifest.clusterId = top.clusterId();
        manifest.machineName = top.machineName();
        manifest.machineVersion = top.machineVersion();
        manifest.configuration = top.configuration();
        manifest.pages = new PageImage(image.epoch(), image.catalogRoot(), image.pageSize(), image.pageCount(), image.livePages(), storedPages);
        return manifest;
    }

    SnapshotManifest top() {
        return top;
    }

    long bytesWritten() {
        return bytesWritten;
    }

    long bytesExpected() {
        return cleaning.copiedBytes + top.machineBytes();
    }

    /**
     * Writes one slice. Any exception deletes what was written.
     *
     * @return the published snapshot, or null if more work remains.
     * @throws io.cairn.snapshot.catalog.DamagedChainException if a page of the chain is damaged.
     */
    SnapshotManifest doWork() {
        try {
            return step();
        } catch (final RuntimeException e) {
            cancel();
            throw e;
        }
    }

    private SnapshotManifest step() {
        if (!arePagesDone) {
            final int written = build.pagesSlice(cleaning);
            arePagesDone = written < 0;
            bytesWritten += Math.max(0, written);
        } else if (!areFilesQueued) {
            areFilesQueued = true;
            for (final StoredFile file : MachineFiles.of(top.layout())) {
                final String name = file.name().substring(MachineFiles.DIRECTORY.length() + 1);
                build.machine().copy(context.origin(top.name(), file.name()), name);
            }
        } else if (!areFilesDone) {
            final int copied = build.machine().adoptSlice();
            areFilesDone = copied < 0;
            bytesWritten += Math.max(0, copied);
        } else {
            build.machine().requireSameFiles(MachineFiles.of(top.layout()));
            final SnapshotManifest published = build.publish();
            release();
            return published;
        }
        return null;
    }

    /** Aborts the step and deletes what was written. */
    void cancel() {
        if (build != null) {
            build.discard();
        }
        release();
    }

    private void release() {
        CloseHelper.quietClose(cleaning);
        encoder.close();
        buffers.close();
    }
}
