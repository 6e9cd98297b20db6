package io.cairn.snapshot.write;

import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.page.FrozenRoot;
import io.cairn.fsm.page.PageArena;
import io.cairn.fsm.page.PageDescriptor;
import io.cairn.fsm.page.PageFormat;
import io.cairn.fsm.page.RootPages;
import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.SnapshotManifest.PageImage;
import io.cairn.snapshot.cache.CachedPages;
import io.cairn.snapshot.catalog.ManifestText;
import io.cairn.snapshot.catalog.SnapshotContext;
import io.cairn.snapshot.format.PageBitmap;
import io.cairn.snapshot.format.PageEncoder;
import io.cairn.snapshot.format.PageProvider;
import io.cairn.snapshot.format.PageRecord;
import io.cairn.snapshot.format.SnapshotBuffers;
import io.cairn.snapshot.format.SnapshotLayout;
import io.cairn.snapshot.pace.Pacer;
import org.agrona.CloseHelper;

import java.util.List;
import java.util.Optional;

/**
 * Writes one snapshot from a pinned root in bounded slices, and publishes it. Created by {@link io.cairn.snapshot.store.SnapshotStore#begin}.
 *
 * <p>The writer finds the live pages from the page lifetimes that the arena records. It writes them in ascending id order, so the file is written
 * sequentially whatever the shape of the trees. Pages that {@link Cleaning} copies from older files are merged into the same order.
 *
 * <p>Runs on the Snapshotter. Any thread may call {@link #state()}, {@link #bytesWritten()}, {@link #bytesExpected()} and {@link #requestCancel()}.
 */
public final class SnapshotWriter {
    /** The phases of writing a snapshot. */
    public enum State {
        /** The writer is finding the pages that belong to the pinned root. */
        WALKING,
        /** The writer is writing pages. */
        PAGES,
        /** The writer is writing the state machine's own files. */
        MACHINE,
        /** The writer waits until the snapshot's index is durable in the log, then fsyncs and publishes the snapshot. */
        PUBLISHING,
        /** The snapshot is published and durable. */
        PUBLISHED,
        /** The snapshot failed and its files were deleted; see {@link #failure()}. */
        FAILED,
        /** The snapshot was cancelled and its files were deleted. */
        CANCELLED
    }

    /** How many page lifetimes one duty cycle checks, which takes about 0.1 ms. */
    private static final int SCAN_PAGES = 16_384;
    /** How many pages of dropped trees one duty cycle reads. */
    private static final int WALK_PAGES = 512;

    /** The bytes charged to the rate limit for each visited page, so that finding the pages is throttled too and does not occupy a core. */
    private static final int WALK_BYTES = 256;

    private final Listener listener;
    private final SnapshotContext context;
    private final SnapshotBuffers buffers;
    private final ChainMaintenance maintenance;
    private final SnapshotRequest request;
    /** The base chain, newest snapshot first, or null if the snapshot must be a full one. */
    private final List<SnapshotManifest> chain;
    private final Pacer rate;
    private final PageProvider provider = this::copyPage;
    private RootPages pages;
    private int nextPageId;
    private SnapshotBuild build;
    private PageEncoder encoder;
    /** Null unless the snapshot may copy pages from older files. */
    private Cleaning cleaning;
    private boolean isFull;
    private boolean isCleaning;
    private boolean isInTables;
    private int storedPages;
    private int changedPagesLeft;
    private long copiedBytesLeft;
    private long fullBytesMax;
    private double progressMax = 1;
    /** Null if the arena has no page cache, and after all pages have been written. */
    private RetiredPageRelease retiredPages;
    /** Null if the arena has no page cache. */
    private SpillRelease spill;
    private UnwrittenPages unwrittenPages;
    private PageArena arena;
    /** Null until the pages are written. From then on it is responsible for closing the machine's snapshot. */
    private MachineWrite machineWrite;
    /** True until {@link #machineWrite} is seen to have ended. Meanwhile this thread must not touch the build. */
    private boolean awaitsMachine;
    private long machineBytesWritten;
    private SnapshotManifest published;
    private SnapshotException failure;
    private volatile State state = State.WALKING;
    private volatile long bytesWritten;
    private volatile long bytesExpected;
    private volatile boolean cancelRequested;

    public SnapshotWriter(
        final SnapshotContext context, final SnapshotBuffers buffers, final SnapshotRequest request, final List<SnapshotManifest> chain,
        final ChainMaintenance maintenance, final Listener listener) {
        this.maintenance = maintenance;
        this.listener = listener;
        this.context = context;
        this.buffers = buffers;
        this.request = request;
        this.chain = chain;
        rate = new Pacer(context.rateBytesPerSecond(), null, System::nanoTime);
    }

    /**
     * Performs one slice of work. I/O failures are not thrown; they move the writer to {@link State#FAILED}.
     *
     * @param nowNs the monotonic time, for the rate limit.
     * @return the bytes written, or 1 for other work. 0 if the writer is done, or waits for one of its limits, the machine or the log's fsync.
     */
    public int doWork(final long nowNs) {
        if (isDone()) {
            return 0;
        }
        if (cancelRequested) {
            if (awaitsMachine && machineWrite.isRunning()) {
                return 0;
            }
            cancel();
            return 1;
        }
        if (context.isUnthrottled()) {
            rate.reset();
        }
        if (isAhead() || !awaitsMachine && !rate.allows(nowNs)) {
            return 0;
        }
        try {
            final long before = bytesWritten;
            final State begun = state;
            final int changedBefore = changedPagesLeft;
            final long copiedBefore = copiedBytesLeft;
            final int work = step();
            listener.onWritten(bytesWritten - before);
            // Changed pages are charged at their uncompressed size, because compressing them takes CPU time.
            rate.recordBytes(switch (begun) {
                case WALKING -> WALK_PAGES * WALK_BYTES;
                case PAGES -> (long)(changedBefore - changedPagesLeft) * arena.pageSize() + copiedBefore - copiedBytesLeft;
                default -> bytesWritten - before;
            }, nowNs);
            return work;
        } catch (final RuntimeException e) {
            fail(e);
            return 1;
        }
    }

    /**
     * Returns the time, on the clock passed to {@link #doWork}, at which the rate limit allows the next slice. Meaningful only while the writer is
     * throttled.
     */
    public long nextWorkNs() {
        return rate.nextNs();
    }

    public boolean waitsForRate(final long nowNs) {
        return isAhead() || !context.isUnthrottled() && !rate.allows(nowNs);
    }

    /** Returns the fraction of the pages that has been written, from 0 to 1. */
    public double progress() {
        return Math.min(1, (double)bytesWritten / Math.max(1, bytesExpected));
    }

    /**
     * Makes the writer wait while its {@link #progress()} exceeds this limit, which is 1 at first. It has no effect if the state machine has files of
     * its own: they follow the pages, and nobody knows how long they take.
     */
    public void limitProgress(final double value) {
        progressMax = value;
    }

    /** Returns true while the writer waits for a higher {@linkplain #limitProgress limit}. */
    public boolean isAhead() {
        final double progress = progress();
        return state == State.PAGES && progress > progressMax && progress < 1 && isInTables;
    }

    /** Returns true while the request's executor has the state machine's snapshot. */
    public boolean awaitsMachine() {
        return awaitsMachine;
    }

    /** Returns the part of {@link #bytesWritten()} that is in the state machine's own files. */
    public long machineBytesWritten() {
        return machineBytesWritten;
    }

    /** Aborts the snapshot, waits until the state machine has stopped writing, and deletes the files. Does nothing if the writer is done. */
    public void cancel() {
        if (!isDone()) {
            end(State.CANCELLED);
        }
    }

    /** Makes {@link #doWork} cancel the snapshot, as soon as the state machine is not writing. Thread-safe. */
    public void requestCancel() {
        cancelRequested = true;
    }

    /** Returns the current phase. Thread-safe. */
    public State state() {
        return state;
    }

    /** Returns true if the snapshot was published, failed or was cancelled. Thread-safe. */
    public boolean isDone() {
        final State current = state;
        return current == State.PUBLISHED || current == State.FAILED || current == State.CANCELLED;
    }

    /** Returns the manifest of the published snapshot, or empty unless the state is {@link State#PUBLISHED}. */
    public Optional<SnapshotManifest> manifest() {
        return Optional.ofNullable(published);
    }

    /** Returns the cause of the failure, or null unless the state is {@link State#FAILED}. */
    public SnapshotException failure() {
        return failure;
    }

    /** Returns the bytes written so far. Thread-safe. */
    public long bytesWritten() {
        return bytesWritten;
    }

    /**
     * Estimates the total bytes of pages to be written, excluding the state machine's own files. Returns 0 during {@link State#WALKING}. Thread-safe.
     */
    public long bytesExpected() {
        return bytesExpected;
    }

    /** Returns the snapshot's name, or null before its files are created and after it is published. */
    public String name() {
        return build == null ? null : build.name();
    }

    /** Returns an upper bound on the size of the pages not yet written. Unchanged pages are taken to compress as well as the base's average. */
    public long bytesLeftMax() {
        return state == State.PAGES ? pageBytesLeftMax() : 0;
    }

    private long pageBytesLeftMax() {
        final long rawBytes = (long)changedPagesLeft * arena.pageSize();
        final long fullBytes = Math.max(fullBytesMax, bytesExpected) - bytesWritten;
        return isFull ? Math.min(rawBytes, Math.max(0, fullBytes)) : rawBytes + Math.max(0, copiedBytesLeft);
    }

    /** Returns true if this is a full snapshot. Always false during {@link State#WALKING}. */
    public boolean isFull() {
        return isFull;
    }

    /** Returns how many bytes this snapshot copies from older files. */
    public long copiedBytes() {
        return cleaning == null ? 0 : cleaning.copiedBytes;
    }

    private int step() {
        switch (state) {
            case WALKING:
                if (walkSlice()) {
                    open();
                    build.machine().setCancelCheck(() -> cancelRequested);
                    retiredPages = arena.memory() instanceof CachedPages cached ? new RetiredPageRelease(cached, build) : null;
                    request.pin.narrow(unwrittenPages);
                    state = State.PAGES;
                }
                return 1;
            case PAGES:
                if (spill != null && spill.doWork(build.pages(), retiredPages.file(), pageBytesLeftMax())) {
                    return 1;
                }
                final int written = build.pagesSlice(provider);
                unwrittenPages.advanceTo(build.pages().nextPage());
                if (retiredPages != null) {
                    retiredPages.doWork();
                }
                if (written < 0) {
                    CloseHelper.close(retiredPages);
                    retiredPages = null;
                    // A cached arena keeps its pin, because it learns the new page locations at publication and must not be closed before then.
                    if (!arena.memory().evicts()) {
                        request.pin.release();
                    }
                    state = State.MACHINE;
                    return 1;
                }
                bytesWritten += written;
                bytesExpected = (long)((double)bytesWritten / build.pages().writtenPages() * storedPages);
                return written;
            case MACHINE:
                return machineSlice();
            default:
                if (context.durableIndex().getAsLong() < request.index) {
                    return 0;
                }
                published = build.publish();
                build = null;
                listener.onPublished(published);
                release();
                state = State.PUBLISHED;
                return 1;
        }
    }

    private int machineSlice() {
        final MachineSink machine = build.machine();
        if (machineWrite == null) {
            machineWrite = new MachineWrite(request.machineSnapshot, machine);
            awaitsMachine = true;
            if (request.machineSnapshot == MachineSnapshot.IN_TABLES) {
                machineWrite.run();
            } else {
                request.machineExecutor.execute(machineWrite);
            }
        }
        if (awaitsMachine) {
            awaitsMachine = !machineWrite.tryFinish();
        } else if (machine.adoptSlice() < 0) {
            state = State.PUBLISHING;
        }
        final long newBytes = machine.bytesWritten() - machineBytesWritten;
        machineBytesWritten += newBytes;
        bytesWritten += newBytes;
        return awaitsMachine ? 0 : (int)Math.max(1, Math.min(Integer.MAX_VALUE, newBytes));
    }

    /** Scans the next range of page ids for live pages and for those changed since the base. Returns true once the scan is complete. */
    private boolean walkSlice() {
        final FrozenRoot root = request.pin.root();
        if (pages == null) {
            arena = request.tables.arena();
            pages = new RootPages(request.pin);
            buffers.live().reset(root.pageCount());
            buffers.stored().reset(root.pageCount());
        }
        if (nextPageId < root.pageCount()) {
            final long baseEpoch = chain == null ? Long.MIN_VALUE : chain.get(0).pages().epoch();
            for (final int end = (int)Math.min(root.pageCount(), (long)nextPageId + SCAN_PAGES); nextPageId < end; nextPageId++) {
                if (pages.isAlive(nextPageId) && buffers.live().add(nextPageId) && pages.isNewer(nextPageId, baseEpoch)) {
                    buffers.stored().add(nextPageId);
                }
            }
            if (nextPageId < root.pageCount()) {
                return false;
            }
        }
        for (int i = 0; i < WALK_PAGES; i++) {
            final int dropped = pages.nextDropped();
            if (dropped == PageArena.NULL_PAGE) {
                return true;
            }
            buffers.live().remove(dropped);
            buffers.stored().remove(dropped);
        }
        return false;
    }

    /** Chooses between a full and an incremental snapshot, selects the pages to store, and creates the files. */
    private void open() {
        final FrozenRoot root = request.pin.root();
        final PageBitmap live = buffers.live();
        final PageBitmap stored = buffers.stored();
        final SnapshotManifest base = chain == null ? null : chain.get(0);
        final SnapshotManifest.Builder manifest = newManifestBuilder();
        manifest.formatVersion = Math.max(PageFormat.version(arena) == 1 ? 1 : request.formatVersionMax, base == null ? 0 : base.formatVersion());
        encoder = new PageEncoder(arena.pageSize(), manifest.formatVersion);
        final boolean isInMemory = !arena.memory().exceedsCache();
        isFull =
            base == null || maintenance.prefersFull(
            chain, request.index, manifest.formatVersion, stored.cardinality(), live.cardinality(), isInMemory);
        if (isFull) {
            final long unchangedBytes = base == null ? 0 : ChainMaintenance.estimatedBytes(base, live.cardinality() - stored.cardinality());
            fullBytesMax = (long)stored.cardinality() * arena.pageSize() + unchangedBytes;
            stored.copyFrom(live);
        }
        isInTables = request.machineSnapshot.inTables();
        unwrittenPages = new UnwrittenPages(stored);
        changedPagesLeft = stored.cardinality();
        if (!isFull && manifest.formatVersion < SnapshotLayout.RECORDS_VERSION) {
            manifest.base = ManifestText.reference(base);
        } else if (!isFull) {
            isCleaning = true;
            cleaning = new Cleaning(context, maintenance.usage, chain, live, stored);
            cleaning.open(maintenance.measure(chain, request.index, cleaning.neededBytes(), changedPagesLeft).choose(), encoder);
            cleaning.setChainBounds(manifest);
            copiedBytesLeft = cleaning.copiedBytes;
        }
        storedPages = stored.cardinality();
        manifest.pages = new PageImage(root.epoch(), root.catalogRoot(), arena.pageSize(), root.pageCount(), live.cardinality(), storedPages);
        final long rawBytes = (long)changedPagesLeft * arena.pageSize();
        bytesExpected = copiedBytesLeft + (base != null ? ChainMaintenance.estimatedBytes(base, changedPagesLeft) :
            manifest.formatVersion < SnapshotLayout.RECORDS_VERSION ? rawBytes : rawBytes / 2);
        build = new SnapshotBuild(context, buffers, manifest, bytesExpected);
        if (arena.memory() instanceof CachedPages cached) {
            spill = new SpillRelease(context, cached, build.bytesBesidePages(base == null ? 0 : base.machineBytes()));
        }
        build.open(spill == null ? 0 : spill.expectedBytes(pageBytesLeftMax()));
    }

    private SnapshotManifest.Builder newManifestBuilder() {
        final SnapshotManifest.Builder manifest = new SnapshotManifest.Builder();
        manifest.index = request.index;
        manifest.term = request.term;
        manifest.timestampMs = request.timestampMs;
        manifest.createdMs = request.createdMs;
        manifest.walChain = request.walChain;
        manifest.clusterId = context.clusterId();
        manifest.machineName = context.machineName();
        manifest.machineVersion = context.machineVersion();
        manifest.configuration = request.configuration;
        return manifest;
    }

    private int copyPage(final int pageId, final long target) {
        if (cleaning != null && cleaning.copied.contains(pageId)) {
            final int entry = cleaning.copy(pageId, target);
            copiedBytesLeft -= PageRecord.length(entry);
            return entry;
        }
        final long address = encoder.pageAddress();
        arena.memory().copyTo(pageId, address);
        if (PageDescriptor.pageId(address) != pageId || PageDescriptor.epoch(address) > request.pin.root().epoch()) {
            throw new SnapshotException("page " + pageId + " in memory says it is page " + PageDescriptor.pageId(address) + " of epoch " +
                PageDescriptor.epoch(address) + ": the pages in memory are damaged, restart from the last snapshot");
        }
        if (retiredPages != null) {
            retiredPages.onPageWritten(pageId);
        }
        changedPagesLeft--;
        return encoder.encode(target);
    }

    private void fail(final RuntimeException cause) {
        failure = new SnapshotException(
            "the snapshot of index " + request.index + " failed and was removed, the log is kept: " + cause.getMessage(), cause);
        end(State.FAILED);
        if (isCleaning) {
            listener.onCleaningFailed(cause);
        }
    }

    private void end(final State last) {
        if (machineWrite != null) {
            cancelRequested = true;
            machineWrite.abandon();
            awaitsMachine = false;
        }
        if (build != null) {
            build.discard();
        }
        release();
        state = last;
    }

    private void release() {
        CloseHelper.quietClose(cleaning);
        CloseHelper.closeAll(retiredPages, encoder);
        request.pin.release();
        if (machineWrite == null) {
            // The machine snapshot is being discarded, and the next one does not depend on it.
            CloseHelper.quietClose(request.machineSnapshot);
        }
        listener.onDone();
    }

    /** Callbacks from a writer to its store. Implementations must not throw. */
    public interface Listener {
        /** Called after {@link #onDone} if the snapshot failed after it had started reading its base chain. */
        void onCleaningFailed(RuntimeException cause);

        /** Called after each slice with the bytes written. */
        void onWritten(long bytes);

        /** Called once the snapshot is published and durable. */
        void onPublished(SnapshotManifest manifest);

        /** Called once the writer has published, failed or been cancelled, and has released its resources. */
        void onDone();
    }
}
