package io.cairn.fsm.page;

import io.cairn.fsm.census.RangeSize;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.ArrayList;
import java.util.List;
import java.util.function.ToIntFunction;

/**
 * Estimates the size of a range from a sample of its pages. It descends level by level. The pages on the paths to the two bounds are always read. Of
 * the pages between them, one is drawn from each of a number of equal parts, and stands for its part. A range of few pages is read completely, and
 * its result is exact. The same tree always gives the same result. Used once, by the thread that owns the tree.
 */
final class SizeEstimator {
    private static final int PAGES_MAX = 96;
    /** How much more often a page is drawn if no branch has counted its rows, because the estimate of the rows then depends on it too. */
    private static final int UNCOUNTED_PREFERENCE = 4;
    /** The fractions of its multiples spread evenly, and have no period. */
    private static final double GOLDEN_RATIO = 1.618_033_988_749_895;

    private final PageArena arena;
    /** The bounds; null for none. */
    private final KeyBuffer from;
    private final KeyBuffer to;
    private final ToIntFunction<DirectBuffer> headerLength;
    private final UnsafeBuffer value = new UnsafeBuffer(0, 0);
    private double rows;
    private double bytes;
    private int pagesRead;

    /**
     * A page that may be read.
     *
     * @param weight the number of pages that it stands for.
     * @param isCounted true if the entry count of a branch above it has already been added to {@code rows}.
     */
    private record Candidate(int pageId, double weight, boolean hasFrom, boolean hasTo, boolean isCounted) {
        boolean hasBound() {
            return hasFrom || hasTo;
        }

        int preference() {
            return isCounted ? 1 : UNCOUNTED_PREFERENCE;
        }

        double share() {
            return weight * preference();
        }
    }

    SizeEstimator(final PageArena arena, final DirectBuffer from, final DirectBuffer to, final ToIntFunction<DirectBuffer> headerLength) {
        this.arena = arena;
        this.from = KeyBuffer.ofBound(arena, from);
        this.to = KeyBuffer.ofBound(arena, to);
        this.headerLength = headerLength;
    }

    RangeSize estimate(final int rootPageId) {
        List<Candidate> level =
            rootPageId == PageArena.NULL_PAGE ? List.of() : List.of(new Candidate(rootPageId, 1, from != null, to != null, false));
        int parentLevel = 1;
        while (!level.isEmpty()) {
            final List<Candidate> bounds = level.stream().filter(Candidate::hasBound).toList();
            final int available = PAGES_MAX - pagesRead - bounds.size();
            final List<Candidate> chosen = new ArrayList<>(bounds);
            // Each of the levels that are left gets an equal part of the pages, and passes on what it does not need.
            chosen.addAll(sample(level.stream().filter(page -> !page.hasBound()).toList(), Math.max(1, available / parentLevel)));
            level = new ArrayList<>();
            for (final Candidate page : chosen) {
                parentLevel = read(page, level);
            }
        }
        return new RangeSize(Math.round(rows), Math.round(bytes), pagesRead);
    }

    /** Draws up to {@code count} pages that stand for all. The place differs from part to part, so that periodic data causes no bias. */
    private List<Candidate> sample(final List<Candidate> pages, final int count) {
        if (pages.size() <= count) {
            return pages;
        }
        final double part = pages.stream().mapToDouble(Candidate::share).sum() / count;
        final List<Candidate> drawn = new ArrayList<>(count);
        int at = 0;
        double end = pages.get(0).share();
        for (int i = 0; i < count; i++) {
            final double place = (i + (i + 1) * GOLDEN_RATIO % 1) * part;
            while (end <= place && at + 1 < pages.size()) {
                end += pages.get(++at).share();
            }
            final Candidate page = pages.get(at);
            drawn.add(new Candidate(page.pageId(), part / page.preference(), false, false, page.isCounted()));
        }
        return drawn;
    }

    /** Adds a page to the totals, and its children within the range to the list. Returns its level. */
    private int read(final Candidate candidate, final List<Candidate> children) {
        final int guard = arena.enter();
        try {
            final long page = arena.address(candidate.pageId());
            pagesRead++;
            if (SlottedPage.isLeaf(page)) {
                readLeaf(page, candidate);
            } else {
                readBranch(page, candidate, children);
            }
            return PageDescriptor.level(page);
        } finally {
            arena.exit(guard);
        }
    }

    private void readBranch(final long branch, final Candidate candidate, final List<Candidate> children) {
        final long entries = candidate.hasBound() || candidate.isCounted() ? 0 : SubtreeSizes.entryCount(branch);
        rows += candidate.weight() * entries;
        final int first = candidate.hasFrom() ? SlottedPage.childIndex(branch, from) : 0;
        final int last = candidate.hasTo() ? SlottedPage.childIndex(branch, to) : SlottedPage.count(branch) - 1;
        for (int i = first; i <= last; i++) {
            children.add(new Candidate(SlottedPage.child(branch, i), candidate.weight(), candidate.hasFrom() && i == first,
                candidate.hasTo() && i == last, candidate.isCounted() || entries > 0));
        }
    }

    private void readLeaf(final long leaf, final Candidate candidate) {
        final int end = candidate.hasTo() ? position(leaf, to) : SlottedPage.count(leaf);
        for (int i = candidate.hasFrom() ? position(leaf, from) : 0; i < end; i++) {
            final long slot = SlottedPage.slot(leaf, i);
            final int field = SlottedPage.value(slot);
            final long address = SlottedPage.valueAddress(leaf, slot);
            // The header of a value in overflow pages is too small a part of it to be worth a read.
            value.wrap(address, Math.max(0, field));
            final int valueLength = LeafValues.length(field, address) - (field > 0 ? headerLength.applyAsInt(value) : 0);
            bytes += candidate.weight() * (LongKeys.keyLength(leaf, i, PageDescriptor.keyLengthMax(arena.pageSize())) + valueLength);
            rows += candidate.isCounted() ? 0 : candidate.weight();
        }
    }

    private static int position(final long leaf, final KeyBuffer key) {
        final int index = SlottedPage.search(leaf, 0, key);
        return index >= 0 ? index : ~index;
    }
}
