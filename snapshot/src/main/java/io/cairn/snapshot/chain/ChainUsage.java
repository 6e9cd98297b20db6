package io.cairn.snapshot.chain;

import io.cairn.snapshot.format.Findings;
import io.cairn.snapshot.format.PageBitmap;
import io.cairn.snapshot.format.PageHeader;
import io.cairn.snapshot.format.PageIndex;
import io.cairn.snapshot.format.PageRecord;
import io.cairn.snapshot.format.SnapshotLayout;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Maps each live page to the snapshot of the chain that stores it and to its record length, using four bytes per page. When the chain grows by one
 * snapshot, only the newest page index is read. Runs on the Snapshotter.
 */
public final class ChainUsage {
    private static final int SLOT_SHIFT = 16;
    private static final int EXTENT_PAGES = 4096;

    private final ChainSource source;
    /** The snapshot name for each slot number, or null if the slot is free. Slot 0 is reserved for pages that are not live. */
    private final List<String> slots = new ArrayList<>();
    /** The position in the chain of each slot's snapshot, where 0 is the newest. */
    private int[] depths = new int[0];
    /** Holds {@code slot << 16 | recordLength} for each page id. */
    private int[][] extents = new int[0][];
    private List<String> names = List.of();
    private long[] liveBytes = new long[0];

    public ChainUsage(final ChainSource source) {
        this.source = source;
    }

    /**
     * Updates the map to describe a chain, given newest snapshot first.
     *
     * @return the damage found, or null. After damage or an exception, the map is invalid until the next successful call.
     */
    public Findings update(final List<SnapshotLayout> chain) {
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
            final Findings findings = source.newFindings(layout);
            try (ChainElement element = source.open(layout, findings)) {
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

    /** Drops the dead pages and the snapshots that have left the chain, and sums the live bytes of each remaining snapshot. */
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

    /** Returns the chain position of the snapshot that stores a page, where 0 is the newest, or -1 if the page is not live. */
    public int depth(final int pageId) {
        return depths[value(pageId) >>> SLOT_SHIFT];
    }

    /** Returns the stored length of a live page. */
    public int length(final int pageId) {
        return PageRecord.length(value(pageId));
    }

    /** Returns the stored bytes of live pages in each snapshot, newest first. */
    public long[] liveBytes() {
        return liveBytes.clone();
    }

    private int value(final int pageId) {
        final int[] pages = pageId / EXTENT_PAGES < extents.length ? extents[pageId / EXTENT_PAGES] : null;
        return pages == null ? 0 : pages[pageId % EXTENT_PAGES];
    }
}
