package io.cairn.snapshot.write;

import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.DamagedChainException;
import io.cairn.snapshot.catalog.ManifestText;
import io.cairn.snapshot.catalog.SnapshotContext;
import io.cairn.snapshot.catalog.SnapshotFinding;
import io.cairn.snapshot.chain.ChainPages;
import io.cairn.snapshot.chain.ChainUsage;
import io.cairn.snapshot.chain.SnapshotChain;
import io.cairn.snapshot.format.Findings;
import io.cairn.snapshot.format.PageBitmap;
import io.cairn.snapshot.format.PageEncoder;
import io.cairn.snapshot.format.PageProvider;
import io.cairn.snapshot.format.SnapshotLayout;
import io.cairn.snapshot.plan.CleaningPace;
import io.cairn.telemetry.Operation;
import io.cairn.telemetry.Span;
import io.cairn.wal.io.StorageException;
import org.agrona.CloseHelper;

import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Copies unchanged live pages from the older files of a chain into a new snapshot, so that those files can be deleted. Chooses and reads the pages,
 * and determines which older snapshots the new one still needs. The old files are only read, so crash safety follows from
 * {@link io.cairn.snapshot.directory.Publication}. Runs on the Snapshotter.
 */
public final class Cleaning implements PageProvider, AutoCloseable {
    /** The pages that {@link #open} has chosen, and their stored size. */
    public final PageBitmap copied = new PageBitmap();
    public long copiedBytes;

    private final SnapshotContext context;
    private final ChainUsage usage;
    /** The base chain, newest snapshot first. The arrays of this class use the same order. */
    private final List<SnapshotManifest> chain;
    private final PageBitmap live;
    private final PageBitmap stored;
    private final long[] keptBytes;
    private final Span traceSpan = new Span(Operation.CLEANING);
    private SnapshotChain sources;
    private ChainPages pages;

    /**
     * @param live all pages of the new snapshot.
     * @param stored the changed pages; {@link #open} adds the copied ones.
     * @throws DamagedChainException if a page index of the chain is damaged.
     */
    public Cleaning(
        final SnapshotContext context, final ChainUsage usage, final List<SnapshotManifest> chain, final PageBitmap live, final PageBitmap stored) {
        this.context = context;
        this.usage = usage;
        this.chain = chain;
        this.live = live;
        this.stored = stored;
        traceSpan.begin();
        updateUsage(usage, chain);
        keptBytes = new long[chain.size()];
        for (int page = live.next(0); page < live.pageCount(); page = live.next(page + 1)) {
            if (!stored.contains(page)) {
                if (usage.depth(page) < 0) {
                    throw new SnapshotException("page " + page + " is unchanged, but not in the snapshot " + chain.get(0).name());
                }
                keptBytes[usage.depth(page)] += usage.length(page);
            }
        }
    }

    /**
     * Updates {@code usage} to describe the given chain.
     *
     * @throws DamagedChainException if a page index of the chain is damaged.
     */
    public static void updateUsage(final ChainUsage usage, final List<SnapshotManifest> chain) {
        final Findings damage = usage.update(chain.stream().map(SnapshotManifest::layout).toList());
        if (damage != null) {
            throw new DamagedChainException(SnapshotFinding.of(damage), null);
        }
    }

    /** Returns a reversed copy of the values, so that the oldest snapshot comes first. */
    public static long[] oldestFirst(final long[] values) {
        return IntStream.range(0, values.length).mapToLong(i -> values[values.length - 1 - i]).toArray();
    }

    /** Returns, oldest first, how many bytes the new snapshot needs from each snapshot of the chain. */
    public long[] neededBytes() {
        return oldestFirst(keptBytes);
    }

    /** Chooses the pages to copy and opens the files that hold them. */
    public void open(final CleaningPace.Choice choice, final PageEncoder encoder) {
        final long[] quota = new long[chain.size()];
        long left = choice.oldestBytes();
        for (int depth = chain.size() - 1; depth >= 0; depth--) {
            quota[depth] = depth < choice.newestCount() ? keptBytes[depth] : Math.min(left, keptBytes[depth]);
            left -= Math.min(left, quota[depth]);
        }
        final List<SnapshotLayout> layouts = IntStream.range(0, quota.length).filter(depth -> quota[depth] > 0)
            .mapToObj(depth -> chain.get(depth).layout()).toList();
        copied.reset(live.pageCount());
        for (int page = live.next(0); !layouts.isEmpty() && page < live.pageCount(); page = live.next(page + 1)) {
            final int depth = usage.depth(page);
            if (!stored.contains(page) && quota[depth] > 0) {
                quota[depth] -= usage.length(page);
                keptBytes[depth] -= usage.length(page);
                copiedBytes += usage.length(page);
                copied.add(page);
                stored.add(page);
            }
        }
        sources = SnapshotChain.openFor(context.chainSource(), layouts, copied);
        if (!sources.isValid()) {
            throw new DamagedChainException(SnapshotFinding.of(sources), null);
        }
        if (!layouts.isEmpty()) {
            pages = new ChainPages(sources, encoder, SnapshotBuild.exceedsSystemCache(context, chain.get(0).liveBytes()));
        }
    }

    /** Records in the manifest the newest and oldest snapshot that still hold one of its pages. If there are none, the new snapshot is a full one. */
    public void setChainBounds(final SnapshotManifest.Builder manifest) {
        final int[] needed = IntStream.range(0, keptBytes.length).filter(depth -> keptBytes[depth] > 0).toArray();
        manifest.base = needed.length == 0 ? null : ManifestText.reference(chain.get(needed[0]));
        manifest.oldest = needed.length == 0 ? null : chain.get(needed[needed.length - 1]).name();
        manifest.liveRecordBytes = Arrays.stream(keptBytes).sum();
    }

    /** @throws DamagedChainException if the page is damaged. */
    @Override
    public int copy(final int pageId, final long target) {
        try {
            return pages.copy(pageId, target);
        } catch (final StorageException e) {
            throw sources.isValid() ? e : new DamagedChainException(SnapshotFinding.of(sources), e);
        }
    }

    @Override
    public void close() {
        CloseHelper.closeAll(pages, sources);
        pages = null;
        if (traceSpan.end() && copiedBytes > 0) {
            traceSpan.commit(copied.cardinality() + " pages, " + copiedBytes + " bytes");
        }
    }
}
