package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.cluster.membership.ConfigurationCodec;
import io.cairn.engine.cluster.transfer.IncrementalHeader;
import io.cairn.engine.cluster.transfer.IncrementalReader;
import io.cairn.engine.pipeline.mailbox.InstallHandover;
import io.cairn.engine.storage.NodeState;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.StateDigest;
import io.cairn.fsm.page.PageFormat;
import io.cairn.fsm.page.Pin;
import io.cairn.fsm.page.Tables;
import io.cairn.fsm.rules.FeatureLevel;
import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.pace.Pacer;
import io.cairn.snapshot.store.PageCache;
import io.cairn.snapshot.store.SnapshotStore;
import io.cairn.snapshot.write.SnapshotRequest;
import io.cairn.snapshot.write.SnapshotWriter;
import io.cairn.wal.io.StorageFile;
import org.agrona.concurrent.EpochClock;

/**
 * Builds a new state from an incremental snapshot sent by a peer, without touching the live state. It restores this member's newest snapshot into a
 * second arena, replaces the changed key ranges, and compares the digest with the sender's. It then publishes the result as a local snapshot, which
 * may be incremental on the restored one. Installation continues as for a full snapshot ({@link InstallHandover}).
 *
 * <pre>
 *   restored ──► APPLYING ──► DIGESTING ──equal──► the intent is durable ──► WRITING ──published──► DONE
 *                                          any failure ──► the second arena is closed, nothing is left
 * </pre>
 *
 * <p>A crash leaves one of these states:
 * <ol>
 * <li>Before the install intent is durable, there is only a temporary file, which the next start deletes.</li>
 * <li>After the intent but before publication, the next start deletes the intent and the unpublished directory.</li>
 * <li>After publication, the next start restores the snapshot, finds that the log lacks its last entry, and resets the log to it
 * ({@code InstallIntent}).</li>
 * </ol>
 *
 * <p>The log is reset only after the snapshot is published and in use, so it never starts beyond a local snapshot. A published snapshot that turns
 * out to be unnecessary is kept like any other, because it covers only committed entries.
 *
 * <p>The live state keeps advancing meanwhile. Passing the base snapshot is harmless, because the second arena is built from that snapshot. If the
 * live state passes the result, the result is declined. Runs on the Snapshotter.
 */
final class IncrementalSnapshotAssembly {
    private enum Step {
        APPLYING, DIGESTING, WRITING, DONE
    }

    private static final int ENTRIES_PER_SLICE = 256;
    private static final long DIGEST_SLICE_BYTES = 64 << 10;
    /**
     * Weights for the rate limit: applying an entry costs about as much as writing this many bytes, and hashing a byte costs a quarter of writing it.
     */
    private static final int ENTRY_BYTES = 128;
    private static final int DIGEST_COST_DIVISOR = 4;
    private static final long DIRTY_BYTES_MIN = 4 << 20;

    private final NodeStorage storage;
    private final SnapshotStore store;
    private final EpochClock epochClock;
    private final boolean isIncremental;
    private final IncrementalHeader header;
    private final SnapshotManifest base;
    private final Tables tables;
    private final IncrementalReader reader;
    private final Pacer rate;
    /** It only advances, in the order of the constants. */
    private Step step = Step.APPLYING;
    /** Holds the new state while its digest is computed. Null before that, and once the snapshot request owns it. */
    private Pin pin;
    /** This, {@link #writer} and {@link #state} are null until the steps DIGESTING, WRITING and DONE begin, respectively. */
    private StateDigest digest;
    private SnapshotWriter writer;
    private NodeState state;

    /**
     * @param bytesPerSecond the rate limit of snapshot transfers, which also throttles this work.
     * @param isIncremental false if local snapshots must always be full ones.
     * @param file the received changes, which {@code header} describes.
     * @throws RuntimeException if this member has no snapshot to which the changes can be applied.
     */
    IncrementalSnapshotAssembly(
        final NodeStorage storage,
        final EpochClock epochClock,
        final long bytesPerSecond,
        final boolean isIncremental,
        final IncrementalHeader header,
        final StorageFile file) {
        this.storage = storage;
        this.epochClock = epochClock;
        this.isIncremental = isIncremental;
        this.header = header;
        store = storage.snapshots();
        rate = new Pacer(bytesPerSecond, null, System::nanoTime);
        base = store.newest().orElseThrow(() -> new SnapshotException("there is no snapshot here that an incremental snapshot could be applied to"));
        if (base.index() < header.baseIndex() || base.index() >= header.index() || !header.machineName().equals(storage.machineName())) {
            throw new SnapshotException(
                "an incremental snapshot of the machine " + header.machineName() + " from entry " + header.baseIndex() + " to " +
                header.index() + " cannot be built on the snapshot at entry " + base.index() + " of " + storage.machineName());
        }
        tables = storage.restorePages(base);
        if (ConfigurationCodec.decode(header.configuration()).featureLevel() > FeatureLevel.BASE) {
            PageFormat.upgrade(tables.arena());
        }
        reader = new IncrementalReader(header, file, tables);
    }

    /**
     * Performs one slice of work, and returns the amount done.
     *
     * @param roomBytes the disk space that is left for the pages that this slice changes.
     * @throws RuntimeException if the assembly fails. The caller must then close it.
     */
    int doWork(final long nowNs, final long roomBytes) {
        if (step == Step.WRITING) {
            return write(nowNs);
        }
        if (!rate.allows(nowNs)) {
            return 0;
        }
        if (step == Step.APPLYING) {
            final long diskBytesMax = storage.cache().dirtyBytes(tables.arena()) + roomBytes;
            rate.recordBytesWithCredit((long)reader.doWork(ENTRIES_PER_SLICE) * ENTRY_BYTES, nowNs);
            checkFits(diskBytesMax);
            if (reader.isDone()) {
                tables.freeze();
                pin = tables.pinNewest();
                digest = StateDigest.begin(tables.view(pin));
                step = Step.DIGESTING;
            }
        } else if (step == Step.DIGESTING) {
            rate.recordBytesWithCredit(digest.doWork(DIGEST_SLICE_BYTES) / DIGEST_COST_DIVISOR, nowNs);
            if (digest.isDone()) {
                beginWriting();
            }
        }
        return 1;
    }

    /**
     * Rejects changes that would not fit into the cache, where they must stay until the end. The sender then sends a full snapshot, which is written
     * straight to disk. The same holds for changes that would take the space for cleaning, because they lengthen this member's own chain.
     */
    private void checkFits(final long diskBytesMax) {
        final PageCache cache = storage.cache();
        if (cache.dirtyBytes(tables.arena()) > diskBytesMax) {
            throw new SnapshotException("it changes more pages than the disk has room for; add space if this repeats");
        }
        if (cache.dirtyBytes(tables.arena()) > Math.max(DIRTY_BYTES_MIN, cache.capacityBytes() / 2)) {
            throw new SnapshotException("it changes more pages than half of state.cache.size holds");
        }
    }

    private void beginWriting() {
        if (digest.value() != header.digest()) {
            throw new SnapshotException("the incremental snapshot from entry " + header.baseIndex() + " to " + header.index() +
                ", built on the snapshot at entry " + base.index() + ", gives a state of digest " + Long.toHexString(digest.value()) +
                " and not " + Long.toHexString(header.digest()));
        }
        storage.writeInstallIntent(header.index(), header.term());
        final SnapshotRequest request = new SnapshotRequest(header.index(), header.term(), header.timestampMs())
            .pages(tables, pin)
            .machineSnapshot(MachineSnapshot.IN_TABLES)
            .createdMs(epochClock.time())
            .walChain(header.walChain())
            .configuration(header.configuration())
            .formatVersionMax(FeatureLevel.snapshotFormat(ConfigurationCodec.decode(header.configuration()).featureLevel()))
            .incremental(isIncremental);
        pin = null;
        writer = store.beginBeside(request, base);
        step = Step.WRITING;
    }

    private int write(final long nowNs) {
        final int work = writer.doWork(nowNs);
        if (writer.isDone()) {
            if (writer.state() != SnapshotWriter.State.PUBLISHED) {
                throw writer.failure() == null ? new SnapshotException("the snapshot was cancelled") : writer.failure();
            }
            state = storage.completeState(tables, writer.manifest().orElseThrow());
            step = Step.DONE;
            return 1;
        }
        return work;
    }

    /** Returns the new state once its snapshot is published, or null before that. The caller takes ownership and must close it. */
    NodeState state() {
        return state;
    }

    /** Aborts the assembly and frees the second arena, unless the assembly has completed. */
    void close() {
        if (step == Step.DONE) {
            return;
        }
        if (writer != null) {
            writer.cancel();
        }
        if (pin != null) {
            pin.release();
        }
        tables.arena().close();
    }
}
