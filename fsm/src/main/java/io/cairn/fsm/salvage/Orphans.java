package io.cairn.fsm.salvage;

import io.cairn.fsm.key.RangeBounds;
import io.cairn.fsm.salvage.StoredTrees.Subtree;
import io.cairn.fsm.salvage.StoredTrees.Table;
import io.cairn.fsm.salvage.TableRules.Kind;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Finds the subtrees whose parent is lost, and the tables that they belong to. An orphan is live, so its rows are current, and it lies below some
 * lost branch. It is adopted only if just one such branch fits its level, its keys and the form of its rows. Runs under the monitor of its trees.
 */
final class Orphans {
    private static final String UNNAMED = "unnamed-";

    private final StoredTrees trees;
    private final TableRules rules;
    private final List<Orphan> orphans = new ArrayList<>();
    /** True if every live page is readable, or is named by a readable one. */
    private boolean areAllPagesPlaced;
    /** False if every lost page is known to be a leaf or the root of the catalog. Each orphan is then the root of a table. */
    private boolean mayLackBranches;

    private record LostBranch(Table table, int pageId, int level, KeySpan keys) {
    }

    Orphans(final StoredTrees trees, final TableRules rules) {
        this.trees = trees;
        this.rules = rules;
    }

    /** Returns the number of rows that no table has got. */
    long adopt() {
        find();
        if (!trees.hasCatalog()) {
            addUnnamed();
            return 0;
        }
        final List<LostBranch> branches = new ArrayList<>();
        trees.tables().forEach(table -> findLostBranches(table, table.rootId(), Integer.MAX_VALUE, KeySpan.ALL, branches));
        long unassignedRows = 0;
        for (final Orphan orphan : orphans) {
            final List<LostBranch> parents = branches.stream().filter(branch -> fits(orphan, branch)).toList();
            if (parents.size() == 1) {
                insert(orphan, trees.adopted.computeIfAbsent(parents.get(0).pageId, id -> new ArrayList<>()));
                findLostBranches(parents.get(0).table, orphan.pageId, orphan.level, orphan.keys, branches);
            } else {
                unassignedRows += orphan.rows;
            }
        }
        trees.isAdoptionComplete = areAllPagesPlaced && unassignedRows == 0;
        return unassignedRows;
    }

    /** Lists the orphans, highest first, because a lower one may belong below a lost branch of a higher one. */
    private void find() {
        final BitSet live = trees.source.live();
        final BitSet unplaced = (BitSet)live.clone();
        unplaced.clear(Math.max(0, trees.source.root().catalogRoot()));
        trees.tables().stream().mapToInt(Table::rootId).filter(id -> id >= 0).forEach(unplaced::clear);
        final BitSet lost = new BitSet();
        final BitSet leaves = new BitSet();
        live.stream().forEach(id -> {
            final byte[] bytes = trees.source.read(id);
            final StoredPage page = StoredPage.of(id, bytes, trees.source);
            if (bytes == null) {
                lost.set(id, id != trees.source.root().catalogRoot());
            } else if (page == null) {
                unplaced.clear(id);
            } else if (page.level() > 0) {
                IntStream.range(0, page.keys.length).map(page::child).forEach(child -> {
                    unplaced.clear(child);
                    leaves.set(child, page.level() == 1);
                });
            }
        });
        lost.andNot(leaves);
        mayLackBranches = !lost.isEmpty() || live.cardinality() != trees.source.root().livePages();
        unplaced.stream().mapToObj(trees::page).filter(Objects::nonNull).map(Orphan::new).filter(orphan -> orphan.rows > 0).forEach(orphans::add);
        orphans.sort(Comparator.comparingInt(orphan -> -orphan.level));
        areAllPagesPlaced = live.cardinality() == trees.source.root().livePages() &&
            orphans.stream().filter(orphan -> orphan.isIntact).count() == unplaced.cardinality();
    }

    private void findLostBranches(final Table table, final int pageId, final int level, final KeySpan keys, final List<LostBranch> found) {
        if (level == 0 || pageId < 0) {
            return;
        }
        final StoredPage page = trees.page(pageId);
        if (page == null) {
            found.add(new LostBranch(table, pageId, level, keys));
            return;
        }
        for (int i = 0; page.level() > 1 && i < page.keys.length; i++) {
            findLostBranches(table, page.child(i), page.level() - 1, page.boundsOf(i, keys), found);
        }
    }

    private boolean fits(final Orphan orphan, final LostBranch branch) {
        return orphan.kinds.contains(rules.kindOf(branch.table.name())) && orphan.level < branch.level && branch.keys.contains(orphan.keys) &&
            isDisjoint(orphan, trees.adopted.getOrDefault(branch.pageId, List.of()));
    }

    /**
     * Nothing tells which orphans are of one table, so each gets its own, in key order within a level. If it may be only a part of its table, the
     * keys around it count as lost. Parts share tables, under another name, only if there would be too many to import.
     */
    private void addUnnamed() {
        orphans.removeIf(orphan -> !orphan.kinds.contains(Kind.USER));
        orphans.sort(Comparator.comparing((final Orphan orphan) -> !isRoot(orphan)).thenComparingInt(orphan -> -orphan.level)
            .thenComparing(orphan -> orphan.keys.from(), Arrays::compareUnsigned));
        final List<List<Subtree>> mixed = new ArrayList<>();
        for (final Orphan orphan : orphans) {
            if (isRoot(orphan)) {
                trees.addTable(UNNAMED, orphan.pageId);
            } else if (trees.tables().size() < rules.tablesMax() / 2) {
                trees.addTable(UNNAMED, List.of(new Subtree(orphan.pageId, orphan.keys)));
            } else {
                if (mixed.stream().noneMatch(group -> isDisjoint(orphan, group))) {
                    mixed.add(new ArrayList<>());
                }
                insert(orphan, mixed.stream().filter(group -> isDisjoint(orphan, group)).findFirst().orElseThrow());
            }
        }
        mixed.forEach(group -> trees.addTable(StoredTrees.MIXED, group));
    }

    private boolean isRoot(final Orphan orphan) {
        return orphan.isRootLeaf || !mayLackBranches;
    }

    private static boolean isDisjoint(final Orphan orphan, final List<Subtree> subtrees) {
        return subtrees.stream().allMatch(other -> other.keys().intersect(orphan.keys).isEmpty());
    }

    private static void insert(final Orphan orphan, final List<Subtree> subtrees) {
        subtrees.add(new Subtree(orphan.pageId, orphan.keys));
        subtrees.sort(Comparator.comparing(subtree -> subtree.keys().from(), Arrays::compareUnsigned));
    }

    private final class Orphan implements RowVisitor {
        private final int pageId;
        private final int level;
        /** Of the leaves, only a root records the size of its tree. */
        private final boolean isRootLeaf;
        private KeySpan keys;
        private long rows;
        private boolean isIntact = true;
        /** The kinds of table that all its rows fit. */
        private final Set<Kind> kinds = EnumSet.allOf(Kind.class);

        Orphan(final StoredPage page) {
            pageId = page.id;
            level = page.level();
            isRootLeaf = level == 0 && page.treeSize() > 0;
            trees.visitPage(pageId, KeySpan.ALL, false, this);
        }

        @Override
        public boolean onRow(final byte[] key, final byte[] value) {
            keys = new KeySpan(rows++ == 0 ? key : keys.from(), RangeBounds.successor(key));
            kinds.removeIf(kind -> !rules.mayHold(kind, key, value, trees.nextTableId()));
            return true;
        }

        @Override
        public boolean onLost(final KeySpan lost) {
            isIntact = false;
            return true;
        }
    }
}
