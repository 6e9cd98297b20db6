package io.cairn.snapshot.chain;

import io.cairn.snapshot.format.Findings;
import io.cairn.snapshot.format.PageBitmap;
import io.cairn.snapshot.format.PageHeader;
import io.cairn.snapshot.format.PageIndex;
import io.cairn.snapshot.format.PageRecord;
import io.cairn.snapshot.format.SnapshotLayout;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * For each live page of a snapshot, the element of its chain that stores it and the length of its record: four bytes a page. It follows a chain
 * from one snapshot to the next by reading only the newest index.
 *
 * <p>Owner: the Snapshotter.
 */
public final class ChainUsage {
    private static final int SLOT_SHIFT = 16;
    private static final int EXTENT_PAGES = 4096;

    private final StorageIo io;
    private final Path snapshots;
    /** The name of the element in each slot; null for a free one. Slot 0 means that a page is not live. */
    private final List<String> slots = new ArrayList<>();
    /** For each slot, the element's distance from the top. */
    private int[] depths = new int[0];
    /** {@code slot << 16 | length}, by page id. */
    private int[][] extents = new int[0][];
    private List<String> names = List.of();
    private long[] liveBytes = new long[0];

    public ChainUsage(final StorageIo io, final Path snapshots) {
        this.io = io;
        this.snapshots = snapshots;
    }

    /**
     * Describes a chain from now on.
     *
     * @param chain its top first.
     * @return the damage that was met, or null. After damage or an exception nothing is known.
     */
    public Findings follow(final List<SnapshotLayout> chain) {
        final List<String> wanted = chain.stream().map(SnapshotLayout::name).toList();
        if (wanted.equals(names)) {
            return null;
        }
        final boolean isContinued = wanted.size() > 1 && names.containsAll(wanted.subList(1, wanted.size()));
        names = List.of();
        Findings damage = isContinued ? read(chain.subList(0, 1), wanted) : null;
        if (!isContinued || damage != null) {
            slots.clear();
            slots.add(null);
            extents = new int[0][];
            damage = read(chain, wanted);
        }
        names = damage == null ? wanted : List.of();
        return damage;
    }

    private Findings read(final List<SnapshotLayout> layouts, final List<String> chain) {
        for (int i = layouts.size() - 1; i >= 0; i--) {
            final SnapshotLayout layout = layouts.get(i);
            final Findings findings = new Findings(layout.name());
            try (ChainElement element = ChainElement.open(io, snapshots.resolve(layout.name()), layout, findings)) {
                if (element != null) {
                    add(layout.name(), element.index());
                }
                if (element != null && i == 0) {
                    count(element.index().readLive(), chain, findings);
                }
            }
            if (!findings.isEmpty()) {
                return findings;
            }
        }
        return null;
    }

    private void add(final String name, final PageIndex index) {
        int slot = slots.lastIndexOf(null);
        if (slot == 0) {
            slot = slots.size();
            slots.add(null);
        }
        slots.set(slot, name);
        final PageBitmap stored = index.stored();
        extents = Arrays.copyOf(extents, Math.max(extents.length, stored.pageCount() / EXTENT_PAGES + 1));
        for (int rank = 0, page = stored.next(0); page < stored.pageCount(); rank++, page = stored.next(page + 1)) {
            if (extents[page / EXTENT_PAGES] == null) {
                extents[page / EXTENT_PAGES] = new int[EXTENT_PAGES];
            }
            extents[page / EXTENT_PAGES][page % EXTENT_PAGES] = slot << SLOT_SHIFT | PageRecord.length(index.entry(rank));
        }
    }

    /** Forgets the pages that are not live and the elements that have left the chain, and sums up the rest. */
    private void count(final PageBitmap live, final List<String> chain, final Findings findings) {
        depths = slots.stream().mapToInt(name -> name == null ? -1 : chain.indexOf(name)).toArray();
        liveBytes = new long[chain.size()];
        int found = 0;
        for (int extent = 0; extent < extents.length; extent++) {
            final int[] pages = extents[extent];
            for (int i = 0; pages != null && i < EXTENT_PAGES; i++) {
                final int depth = depths[pages[i] >>> SLOT_SHIFT];
                if (depth >= 0 && live.contains(extent * EXTENT_PAGES + i)) {
                    liveBytes[depth] += PageRecord.length(pages[i]);
                    found++;
                } else {
                    pages[i] = 0;
                }
            }
        }
        for (int slot = 0; slot < depths.length; slot++) {
            slots.set(slot, depths[slot] < 0 ? null : slots.get(slot));
        }
        if (found != live.cardinality()) {
            findings.add(PageIndex.FILE_NAME, PageHeader.LENGTH, -1, live.cardinality() - found + " live pages are stored nowhere in its chain");
        }
    }

    /** @return the distance from the top of the element that stores a page; -1 if the page is not live. */
    public int depth(final int pageId) {
        return depths[value(pageId) >>> SLOT_SHIFT];
    }

    /** @return the length of the record of a live page. */
    public int length(final int pageId) {
        return PageRecord.length(value(pageId));
    }

    /** @return the bytes of live records in each element, the top's first. */
    public long[] liveBytes() {
        return liveBytes.clone();
    }

    private int value(final int pageId) {
        final int[] pages = pageId / EXTENT_PAGES < extents.length ? extents[pageId / EXTENT_PAGES] : null;
        return pages == null ? 0 : pages[pageId % EXTENT_PAGES];
    }
}
