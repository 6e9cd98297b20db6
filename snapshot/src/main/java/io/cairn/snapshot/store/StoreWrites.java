package io.cairn.snapshot.store;

import io.cairn.fsm.page.PageArena;
import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.SnapshotContext;
import io.cairn.snapshot.catalog.SnapshotParity;
import io.cairn.snapshot.format.SnapshotBuffers;
import io.cairn.snapshot.write.SnapshotRequest;
import io.cairn.snapshot.write.SnapshotWriter;

import java.util.List;

/** Starts one snapshot writer at a time, owns its buffers, and adds the published snapshot to the catalog. Runs on the store's thread. */
final class StoreWrites {
    private final SnapshotContext context;
    private final SnapshotInventory inventory;
    private final SnapshotUpkeep maintenance;
    private final CachedArenas cached;
    private SnapshotBuffers buffers;

    StoreWrites(final SnapshotContext context, final SnapshotInventory inventory, final SnapshotUpkeep maintenance, final CachedArenas cached) {
        this.context = context;
        this.inventory = inventory;
        this.maintenance = maintenance;
        this.cached = cached;
    }

    /** Returns the writer in progress, or null. */
    SnapshotWriter writer() {
        return maintenance.writer;
    }

    SnapshotWriter begin(final SnapshotRequest request, final SnapshotManifest base, final boolean isInUse) {
        final List<SnapshotManifest> chain = request.incremental && base != null ? inventory.catalog.chain(base) : null;
        String refusal = null;
        if (request.pin == null || request.tables == null || request.pin.root() == null) {
            refusal = "a snapshot was requested without a pinned root: call pages(tables, pin) with a pin that is held";
        } else if (maintenance.writer != null) {
            refusal = "a snapshot is being written: wait until it is done, or cancel it";
        } else if (request.index <= inventory.newestIndex() && !request.isOrigin) {
            refusal = "there is a snapshot of index " + inventory.newestIndex() + " already, index " + request.index + " would add nothing";
        }
        if (refusal != null) {
            if (request.pin != null) {
                request.pin.release();
            }
            request.machineSnapshot.close();
            throw new SnapshotException(refusal);
        }
        try {
            // Quarantine damaged snapshots with a higher index, or the next start would prefer them to this one.
            inventory.quarantineRejected(request.index);
            maintenance.cancelRewrite();
            maintenance.makeRoomForSnapshot();
            cached.onBegun(request.tables.arena());
            request.createdMs = inventory.unusedCreatedMs(request.index, request.term, Math.max(request.createdMs, inventory.createdMsMin));
            final SnapshotWriter.Listener listener = writerListener(request.tables.arena(), isInUse);
            buffers = buffers == null ? new SnapshotBuffers(context.sliceBytes()) : buffers;
            maintenance.writer = new SnapshotWriter(context, buffers, request, chain, maintenance.chain, listener);
            return maintenance.writer;
        } catch (final RuntimeException e) {
            request.pin.release();
            request.machineSnapshot.close();
            throw new SnapshotException("the snapshot of index " + request.index + " could not be begun: " + e.getMessage(), e);
        }
    }

    void releaseBuffers() {
        if (maintenance.writer == null && buffers != null) {
            buffers.close();
            buffers = null;
        }
    }

    private SnapshotWriter.Listener writerListener(final PageArena arena, final boolean isInUse) {
        return new SnapshotWriter.Listener() {
            @Override
            public void onCleaningFailed(final RuntimeException cause) {
                maintenance.onCleaningFailed(cause);
            }

            @Override
            public void onWritten(final long bytes) {
                maintenance.writtenBytes += bytes;
            }

            @Override
            public void onPublished(final SnapshotManifest manifest) {
                inventory.setStateBase(isInUse ? manifest : null);
                maintenance.writtenBytes += SnapshotParity.bytes(context.storageIo(), manifest);
                inventory.add(manifest);
                cached.onPublished(arena, manifest);
                inventory.quarantineRejected(-1);
                maintenance.onPublished();
            }

            @Override
            public void onDone() {
                maintenance.writer = null;
                inventory.leftovers.requestScan();
            }
        };
    }
}
