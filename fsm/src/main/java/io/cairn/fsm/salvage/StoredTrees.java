package io.cairn.fsm.salvage;

import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** The tables of a snapshot that may have lost pages. A visit reports the key range of a lost page, and goes on after it. Thread-safe. */
public final class StoredTrees implements AutoCloseable {
    /** The start of the name of a table in which {@link #adoptOrphans} may have put the rows of several. */
    public static final String MIXED = "mixed-";

    private static final int CACHED_PAGES = 509;
    private static final int NO_PAGE = -1;

    final PageSource source;
    /** The subtrees that {@link Orphans} has found below each lost branch, in key order. */
    final Map<Integer, List<Subtree>> adopted = new TreeMap<>();
    /** True if it is proved that lost branches had nothing but the adopted subtrees below them. */
    boolean isAdoptionComplete;

    private final NavigableMap<Integer, Table> tables = new TreeMap<>();
    private final StoredPage[] cache = new StoredPage[CACHED_PAGES];
    private boolean hasCatalog = true;
    private int nextTableId = 1;
    private long unassignedRows;

    /** A table of the catalog. */
    public record Table(int id, String name, int rootId) {
    }

    /** @param keys from the first to the last key that can be read. */
    record Subtree(int pageId, KeySpan keys) {
    }

    /** Reads the catalog, and takes ownership of the source. */
    public StoredTrees(final PageSource source) {
        this.source = source;
        visitPage(source.root().catalogRoot(), KeySpan.ALL, false, new RowVisitor() {
            @Override
            public boolean onRow(final byte[] key, final byte[] value) {
                final PageImage.CatalogRow row = PageImage.CatalogRow.of(key, value);
                nextTableId = Math.max(nextTableId, row.nextTableId());
                if (row.tableId() != 0) {
                    tables.put(row.tableId(), new Table(row.tableId(), row.name(), row.rootId()));
                }
                return true;
            }

            @Override
            public boolean onLost(final KeySpan keys) {
                hasCatalog = false;
                return true;
            }
        });
    }

    /** Returns false if tables may be missing from {@link #tables}. The table ids of log entries then mean nothing. */
    public synchronized boolean hasCatalog() {
        return hasCatalog;
    }

    /** Returns the tables in the order of their ids. */
    public synchronized List<Table> tables() {
        return List.copyOf(tables.values());
    }

    public synchronized int nextTableId() {
        return nextTableId;
    }

    /** Reads every page, in order to find the subtrees below lost branches. Call it before any other visit. */
    public synchronized void adoptOrphans(final TableRules rules) {
        unassignedRows = new Orphans(this, rules).adopt();
    }

    /** Returns the number of intact rows that {@link #adoptOrphans} left out, because they could belong to several tables. */
    public synchronized long unassignedRows() {
        return unassignedRows;
    }

    /** Adds a table of which only these subtrees are known. Its root is an id that no page has. */
    void addTable(final String prefix, final List<Subtree> subtrees) {
        final int rootId = NO_PAGE - 1 - adopted.size();
        adopted.put(rootId, subtrees);
        addTable(prefix, rootId);
    }

    /** Adds a table whose name is lost, under the prefix and the lowest free number. */
    void addTable(final String prefix, final int rootId) {
        final Set<String> names = tables.values().stream().map(Table::name).collect(Collectors.toSet());
        int number = 1;
        while (names.contains(prefix + number)) {
            number++;
        }
        tables.put(nextTableId, new Table(nextTableId, prefix + number, rootId));
        nextTableId++;
    }

    /** Returns the number of rows that a table's root has recorded, or -1 if that is unknown. */
    public synchronized long size(final int treeId) {
        final StoredPage root = tables.containsKey(treeId) ? page(tables.get(treeId).rootId) : null;
        return root == null ? -1 : root.treeSize();
    }

    /** Visits a range of a table. Returns false if the visitor has ended the visit. */
    public synchronized boolean visit(final int treeId, final KeySpan range, final boolean isReverse, final RowVisitor visitor) {
        final Table table = tables.get(treeId);
        if (table == null) {
            return hasCatalog || visitor.onLost(range);
        }
        return visitPage(table.rootId, range, isReverse, visitor);
    }

    /** @param range lies within the page's own range. */
    boolean visitPage(final int pageId, final KeySpan range, final boolean isReverse, final RowVisitor visitor) {
        if (pageId == NO_PAGE || range.isEmpty()) {
            return true;
        }
        final StoredPage page = page(pageId);
        if (page == null) {
            return visitLost(pageId, range, isReverse, visitor);
        }
        final int first = page.floorSlot(range.from(), 0);
        final int last = range.to() == null ? page.keys.length - 1 : page.floorSlot(range.to(), page.keys.length - 1);
        boolean goesOn = true;
        for (int i = 0; i <= last - first && goesOn; i++) {
            final int slot = isReverse ? last - i : first + i;
            final byte[] key = page.keys[slot];
            if (page.level() > 0) {
                goesOn = visitPage(page.child(slot), page.boundsOf(slot, range), isReverse, visitor);
            } else if (key == null) {
                goesOn = visitGap(page.boundsOf(slot, range), visitor);
            } else if (range.contains(key)) {
                final byte[] value = page.value(slot);
                goesOn = value == null ? visitor.onLost(KeySpan.of(key)) : visitor.onRow(key, value);
            }
        }
        return goesOn;
    }

    private boolean visitLost(final int pageId, final KeySpan range, final boolean isReverse, final RowVisitor visitor) {
        final List<Subtree> subtrees = adopted.getOrDefault(pageId, List.of());
        final boolean hasGaps = !isAdoptionComplete || subtrees.isEmpty();
        KeySpan rest = range;
        for (int i = 0; i < subtrees.size(); i++) {
            final Subtree next = subtrees.get(isReverse ? subtrees.size() - 1 - i : i);
            final KeySpan lower = rest.before(next.keys.from());
            final KeySpan upper = rest.startingAt(next.keys.to());
            if (hasGaps && !visitGap(isReverse ? upper : lower, visitor)) {
                return false;
            }
            if (!visitPage(next.pageId, rest.intersect(next.keys), isReverse, visitor)) {
                return false;
            }
            rest = isReverse ? lower : upper;
        }
        return !hasGaps || visitGap(rest, visitor);
    }

    private static boolean visitGap(final KeySpan gap, final RowVisitor visitor) {
        return gap.isEmpty() || visitor.onLost(gap);
    }

    /** Returns a leaf or branch, or null if it is lost. */
    StoredPage page(final int pageId) {
        final int slot = Math.floorMod(pageId, CACHED_PAGES);
        if (cache[slot] == null || cache[slot].id != pageId) {
            cache[slot] = StoredPage.of(pageId, source.read(pageId), source);
        }
        return cache[slot];
    }

    @Override
    public synchronized void close() {
        source.close();
    }
}
