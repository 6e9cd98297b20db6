package io.cairn.snapshot;

import io.cairn.fsm.page.FrozenRoot;
import io.cairn.fsm.page.PageArena;
import io.cairn.fsm.page.PageDescriptor;
import io.cairn.fsm.page.PageFormat;
import io.cairn.fsm.page.RootPages;
import io.cairn.snapshot.SnapshotManifest.PageImage;
import io.cairn.snapshot.cache.CachedPages;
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
 * Writes one snapshot from a pinned root in bounded slices and publishes it. Made by {@link SnapshotStore#begin}.
 *
 * <p>The live pages are found from the lifetimes that the arena records, then written in ascending order of id straight
 * from page memory, so that the file grows from front to back whatever the shape of the trees. The pages that {@link Cleaning} copies from older
 * files are interleaved with them.
 *
 * <p>Owner: the Snapshotter; {@link #state()}, {@link #bytesWritten()}, {@link #bytesExpected()} may be read and {@link #requestCancel()} be called
 * by any thread.
 */
public final class SnapshotWriter {
    /** Where it stands. */
    public enum State {
        /** Finding the pages that belong to the root. */
        WALKING,
        /** Writing pages. */
        PAGES,
        /** Writing the machine's own files. */
        MACHINE,
        /** Waiting for the index to be durable, then forcing and publishing. */
        PUBLISHING,
        /** It is published and durable. */
        PUBLISHED,
        /** It failed and left nothing; {@link #failure()} says why. */
        FAILED,
        /** It was cancelled and left nothing. */
        CANCELLED
    }

    /** Page ids whose lifetime one duty cycle looks at: about a tenth of a millisecond. */
    private static final int SCAN_PAGES = 16_384;
    /** Dropped pages that one duty cycle reads. */
    private static final int WALK_PAGES = 512;

    /** What a visited page counts for the rate limit: the walk pauses like the writing does, and leaves the core to others most of the time. */
    private static final int WALK_BYTES = 256;

    private final Listener listener;
    private final SnapshotContext context;
    private final SnapshotBuffers buffers;
    private final ChainUpkeep upkeep;
    private final SnapshotRequest request;
    /** What the state descends from, the top first; null for a full snapshot. */
    private final List<SnapshotManifest> chain;
    private final Pacer rate;
    private final PageProvider provider = this::copyPage;
    private RootPages pages;
    private int nextPageId;
    private SnapshotBuild build;
    private PageEncoder encoder;
    /** Null if no file is read. */
    private Cleaning cleaning;
    private boolean isFull;
    private boolean isCleaning;
    private int storedPages;
    private int changedPagesLeft;
    private long copiedBytesLeft;
    /** Null where the arena has no cache, and once the pages are written. */
    private RetiredPageRelease retired;
    private UnwrittenPages unwritten;
    private PageArena arena;
    private boolean machineWritten;
    private boolean machineClosed;
    private SnapshotManifest published;
    private SnapshotException failure;
    private volatile State state = State.WALKING;
    private volatile long bytesWritten;
    private volatile long bytesExpected;
    private volatile boolean cancelRequested;

    SnapshotWriter(
        final SnapshotContext context, final SnapshotBuffers buffers, final SnapshotRequest request, final List<SnapshotManifest> chain,
        final ChainUpkeep upkeep, final Listener listener) {
        this.upkeep = upkeep;
        this.listener = listener;
        this.context = context;
        this.buffers = buffers;
        this.request = request;
        this.chain = chain;
        rate = new Pacer(context.rateBytesPerSecond(), null, System::nanoTime);
    }

    /**
     * One slice of work. Failures of the disk end in {@link State#FAILED}; they are not thrown.
     *
     * @param nowNs monotonic time, for the rate limit.
     * @return bytes written, or 1 for other work; 0 when the rate limit says to wait, when the index is not durable yet, or when it is done.
     */
    public int doWork(final long nowNs) {
        if (isDone()) {
            return 0;
        }
        if (cancelRequested) {
            cancel();
            return 1;
        }
        if (context.isUnthrottled()) {
            rate.reset();
        }
        if (!rate.allows(nowNs)) {
            return 0;
        }
        try {
            final long before = bytesWritten;
            final State begun = state;
            final int changedBefore = changedPagesLeft;
            final long copiedBefore = copiedBytesLeft;
            final int work = step();
            listener.onWritten(bytesWritten - before);
            // Changed pages count with their size in memory, because compressing them takes processor time.
            rate.spent(switch (begun) {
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
     * When the rate limit lets the next slice go.
     *
     * @return monotonic time of {@link #doWork}'s clock, ns; meaningful while it says to wait.
     */
    public long nextWorkNs() {
        return rate.nextNs();
    }

    boolean waitsForRate(final long nowNs) {
        return !context.isUnthrottled() && !rate.allows(nowNs);
    }

    /** Gives up and removes everything written; harmless when done. */
    public void cancel() {
        if (!isDone()) {
            end(State.CANCELLED);
        }
    }

    /** Asks the Snapshotter to {@link #cancel()} at its next duty cycle. Any thread. */
    public void requestCancel() {
        cancelRequested = true;
    }

    /**
     * Where it stands. Any thread.
     *
     * @return the state.
     */
    public State state() {
        return state;
    }

    /**
     * Published, failed or cancelled. Any thread.
     *
     * @return true if there is nothing left to do.
     */
    public boolean isDone() {
        final State current = state;
        return current == State.PUBLISHED || current == State.FAILED || current == State.CANCELLED;
    }

    /**
     * What was published.
     *
     * @return empty unless {@link State#PUBLISHED}.
     */
    public Optional<SnapshotManifest> manifest() {
        return Optional.ofNullable(published);
    }

    /**
     * Why it failed.
     *
     * @return null unless {@link State#FAILED}.
     */
    public SnapshotException failure() {
        return failure;
    }

    /**
     * Bytes written so far. Any thread.
     *
     * @return bytes.
     */
    public long bytesWritten() {
        return bytesWritten;
    }

    /**
     * An estimate of the bytes that it will write in all; the machine's own files come on top. Any thread.
     *
     * @return bytes; 0 while walking.
     */
    public long bytesExpected() {
        return bytesExpected;
    }

    /** Null before its files are begun, and once they are published. */
    String name() {
        return build == null ? null : build.name();
    }

    /** About the most that the pages which are not written yet can take. Those of a full snapshot are mostly as large as they were before. */
    long bytesLeftMax() {
        if (state != State.PAGES) {
            return 0;
        }
        final long rawBytes = (long)changedPagesLeft * arena.pageSize();
        return isFull ? Math.min(rawBytes, Math.max(0, bytesExpected - bytesWritten) / 2 * 3) : rawBytes + Math.max(0, copiedBytesLeft);
    }

    /** Whether it writes every page from memory; false while it walks. */
    boolean isFull() {
        return isFull;
    }

    /** What it copies from older files. */
    long copiedBytes() {
        return cleaning == null ? 0 : cleaning.copiedBytes();
    }

    private int step() {
        switch (state) {
            case WALKING:
                if (walkSlice()) {
                    open();
                    build.machine().cancelledBy(() -> cancelRequested);
                    retired = arena.memory() instanceof CachedPages cached ? new RetiredPageRelease(cached, build) : null;
                    request.pin.narrow(unwritten);
                    state = State.PAGES;
                }
                return 1;
            case PAGES:
                final int written = build.pagesSlice(provider);
                unwritten.advanceTo(build.pages().nextPage());
                if (retired != null) {
                    retired.doWork();
                }
                if (written < 0) {
                    CloseHelper.close(retired);
                    retired = null;
                    // A cache is told at the publication where the pages are, and must not be closed before.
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
        final long before = machine.bytesWritten();
        if (!machineWritten) {
            machineWritten = true;
            if (!request.machineSnapshot.inTables()) {
                request.machineSnapshot.writeTo(machine);
            }
            closeMachineSnapshot();
        } else if (machine.adoptSlice() < 0) {
            state = State.PUBLISHING;
        }
        bytesWritten += machine.bytesWritten() - before;
        return (int)Math.max(1, Math.min(Integer.MAX_VALUE, machine.bytesWritten() - before));
    }

    /** Finds some more live pages, and which of them are newer than the base; true when all are found. */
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

    /** Decides what is stored, and begins the files. */
    private void open() {
        final FrozenRoot root = request.pin.root();
        final PageBitmap live = buffers.live();
        final PageBitmap stored = buffers.stored();
        final SnapshotManifest base = chain == null ? null : chain.get(0);
        final SnapshotManifest.Builder manifest = describe();
        manifest.formatVersion = Math.max(PageFormat.version(arena) == 1 ? 1 : request.formatVersionMax, base == null ? 0 : base.formatVersion());
        encoder = new PageEncoder(arena.pageSize(), manifest.formatVersion);
        final boolean isInMemory = !arena.memory().exceedsCache();
        isFull =
            base == null || upkeep.prefersFull(chain, request.index, manifest.formatVersion, stored.cardinality(), live.cardinality(), isInMemory);
        if (isFull) {
            stored.copyFrom(live);
        }
        unwritten = new UnwrittenPages(stored);
        changedPagesLeft = stored.cardinality();
        if (!isFull && manifest.formatVersion < SnapshotLayout.RECORDS_VERSION) {
            manifest.base = ManifestText.reference(base);
        } else if (!isFull) {
            isCleaning = true;
            cleaning = new Cleaning(context, upkeep.usage, chain, live, stored);
            cleaning.open(upkeep.choose(chain, request.index, cleaning.neededBytes(), changedPagesLeft), encoder);
            cleaning.describe(manifest);
            copiedBytesLeft = cleaning.copiedBytes();
        }
        storedPages = stored.cardinality();
        manifest.pages = new PageImage(root.epoch(), root.catalogRoot(), arena.pageSize(), root.pageCount(), live.cardinality(), storedPages);
        final long rawBytes = (long)changedPagesLeft * arena.pageSize();
        bytesExpected = copiedBytesLeft + (base != null ? ChainUpkeep.estimatedBytes(base, changedPagesLeft) :
            manifest.formatVersion < SnapshotLayout.RECORDS_VERSION ? rawBytes : rawBytes / 2);
        build = new SnapshotBuild(context, buffers, manifest, bytesExpected);
        build.open();
    }

    private SnapshotManifest.Builder describe() {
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
        if (cleaning != null && cleaning.contains(pageId)) {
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
        if (retired != null) {
            retired.onPageWritten(pageId);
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
        if (build != null) {
            build.discard();
        }
        release();
        state = last;
    }

    private void release() {
        CloseHelper.quietClose(cleaning);
        CloseHelper.close(retired);
        if (encoder != null) {
            encoder.close();
        }
        request.pin.release();
        try {
            closeMachineSnapshot();
        } catch (final RuntimeException ignore) {
            // It was abandoned; the machine's next snapshot does not depend on it.
        }
        listener.onDone();
    }

    private void closeMachineSnapshot() {
        if (!machineClosed) {
            machineClosed = true;
            request.machineSnapshot.close();
        }
    }

    /** The store's side of a writer; no method throws. */
    interface Listener {
        /** After {@link #onDone}: it has failed after it began to read the files of its chain. */
        void onCleaningFailed(RuntimeException cause);

        /** A slice was written. */
        void onWritten(long bytes);

        /** It is published and durable. */
        void onPublished(SnapshotManifest manifest);

        /** It is published, failed or cancelled, and has let go of everything. */
        void onDone();
    }
}
