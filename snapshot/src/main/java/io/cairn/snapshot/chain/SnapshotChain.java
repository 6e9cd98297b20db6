package io.cairn.snapshot.chain;

import io.cairn.snapshot.format.Findings;
import io.cairn.snapshot.format.PageBitmap;
import io.cairn.snapshot.format.PageHeader;
import io.cairn.snapshot.format.PageIndex;
import io.cairn.snapshot.format.SnapshotLayout;

import java.util.ArrayList;
import java.util.List;

/**
 * A snapshot and its bases, opened for reading. Each live page is assigned to the newest snapshot that stores it. The page assignment is read-only
 * once the chain is open.
 */
public final class SnapshotChain implements AutoCloseable {
    private final List<ChainElement> elements = new ArrayList<>();
    private final List<Findings> findings = new ArrayList<>();
    private final PageBitmap live = new PageBitmap();

    private SnapshotChain() {
    }

    /** Opens a chain, given newest snapshot first. Damage is reported in {@link #findings()}, and pages may be read only if {@link #isValid()}. */
    public static SnapshotChain open(final ChainSource source, final List<SnapshotLayout> layouts) {
        final SnapshotChain chain = openElements(source, layouts);
        if (chain.isValid()) {
            chain.assign(chain.elements.get(0).index().readLive());
        }
        return chain;
    }

    /** Opens one snapshot without its bases, so only the pages that it stores itself can be read. */
    public static SnapshotChain openTop(final ChainSource source, final SnapshotLayout layout) {
        final SnapshotChain chain = openElements(source, List.of(layout));
        if (chain.isValid()) {
            chain.elements.get(0).assign(chain.elements.get(0).index().stored().copy());
        }
        return chain;
    }

    /** Opens some snapshots of a chain, newest first, for reading {@code pages}. The current version of each page must be in one of them. */
    public static SnapshotChain openFor(final ChainSource source, final List<SnapshotLayout> layouts, final PageBitmap pages) {
        final SnapshotChain chain = openElements(source, layouts);
        if (chain.isValid() && !layouts.isEmpty()) {
            chain.assign(pages);
        }
        return chain;
    }

    private static SnapshotChain openElements(final ChainSource source, final List<SnapshotLayout> layouts) {
        final SnapshotChain chain = new SnapshotChain();
        for (final SnapshotLayout layout : layouts) {
            final Findings found = source.newFindings(layout);
            chain.findings.add(found);
            try {
                final ChainElement element = source.open(layout, found);
                if (element != null) {
                    chain.elements.add(element);
                }
            } catch (final RuntimeException | Error e) {
                chain.close();
                throw e;
            }
        }
        return chain;
    }

    private void assign(final PageBitmap pages) {
        final ChainElement top = elements.get(0);
        live.copyFrom(pages);
        final PageBitmap remaining = live.copy();
        for (final ChainElement element : elements) {
            element.assign(remaining);
        }
        if (remaining.cardinality() > 0) {
            top.findings().add(PageIndex.FILE_NAME, PageHeader.LENGTH, remaining.next(0), remaining.cardinality() +
                " live pages are stored nowhere in its chain, first page " + remaining.next(0));
        }
    }

    public List<ChainElement> elements() {
        return elements;
    }

    /** Returns the live pages of the newest snapshot. */
    public PageBitmap live() {
        return live;
    }

    /** Returns the damage found in each snapshot, newest first. Reading pages may add more. */
    public List<Findings> findings() {
        return findings;
    }

    /** Returns true if no damage has been found so far. */
    public boolean isValid() {
        return damaged().isEmpty();
    }

    /** Returns the names of the damaged snapshots. */
    public List<String> damaged() {
        return findings.stream().filter(one -> !one.isEmpty()).map(Findings::snapshot).toList();
    }

    @Override
    public void close() {
        for (final ChainElement element : elements) {
            element.close();
        }
    }
}
