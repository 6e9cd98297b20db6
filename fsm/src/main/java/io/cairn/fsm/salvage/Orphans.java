package io.cairn.fsm.salvage;

import io.cairn.fsm.key.RangeBounds;
import io.cairn.fsm.salvage.StoredTrees.Subtree;
import io.cairn.fsm.salvage.StoredTrees.Table;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;

/**
 * Finds the subtrees whose parent is lost, and the tables that they belong to. An orphan is live, so its rows are current, and it lies below some
 * lost branch. It is adopted only if just one such branch fits its level, its keys and the form of its rows. Runs under the monitor of its trees.
 */
final class Orphans {
    private static final int EXPIRY_KEY_LENGTH = 16;

    private final StoredTrees trees;
    private final List<Orphan> orphans = new ArrayList<>();
    /** True if every live page is readable, or is named by a readable one. */
    private boolean areAllPagesPlaced;

    private record LostBranch(Table table, int pageId, int level, KeySpan keys) {
    }

    Orphans(final StoredTrees trees) {
        this.trees = trees;
    }

    /** Returns the number of rows that no table has got. */
    long adopt() {
        find();
        if (!trees.hasCatalog()) {
            groupUnnamed();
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
        live.stream().forEach(id -> {
            final byte[] bytes = trees.source.read(id);
            final StoredPage page = StoredPage.of(id, bytes, trees.source);
            if (bytes != null && page == null) {
                unplaced.clear(id);
            } else if (page != null && page.level() > 0) {
                IntStream.range(0, page.keys.length).map(page::child).forEach(unplaced::clear);
            }
        });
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
        final boolean hasForm = switch (branch.table.name()) {
            case "$sessions", "$leases" -> orphan.mayBeSessionsOrLeases;
            case "$expiries" -> orphan.mayBeExpiries;
            default -> orphan.mayBeUserRows;
        };
        return hasForm && orphan.level < branch.level && branch.keys.contains(orphan.keys) &&
            isDisjoint(orphan, trees.adopted.getOrDefault(branch.pageId, List.of()));
    }

    /** Subtrees with overlapping keys are of different tables. Others may be too, but nothing tells. */
    private void groupUnnamed() {
        final List<List<Subtree>> groups = new ArrayList<>();
        for (final Orphan orphan : orphans.stream().filter(each -> each.mayBeUserRows).toList()) {
            if (groups.stream().noneMatch(group -> isDisjoint(orphan, group))) {
                groups.add(new ArrayList<>());
            }
            insert(orphan, groups.stream().filter(group -> isDisjoint(orphan, group)).findFirst().orElseThrow());
        }
        groups.forEach(trees::addUnnamed);
    }

    private static boolean isDisjoint(final Orphan orphan, final List<Subtree> subtrees) {
        return subtrees.stream().allMatch(other -> other.keys().intersect(orphan.keys).isEmpty());
    }

    private static void insert(final Orphan orphan, final List<Subtree> subtrees) {
        subtrees.add(new Subtree(orphan.pageId, orphan.keys));
        subtrees.sort(Comparator.comparing(subtree -> subtree.keys().from(), Arrays::compareUnsigned));
    }

    /** The forms are those of docs/formats/commands.md. No true row of a table may fail its test. */
    private static boolean isSessionOrLease(final byte[] key, final byte[] value) {
        return switch (key[0]) {
            case 'c', 'h', 'v' -> key.length == 1;
            case 'd' -> value.length == 0;
            case 'l', 's' -> key.length == 1 + Long.BYTES;
            case 'n' -> value.length == Long.BYTES;
            case 'r' -> key.length == 1 + Long.BYTES + Integer.BYTES;
            default -> false;
        };
    }

    private boolean isExpiry(final byte[] key, final byte[] value) {
        if (key.length != EXPIRY_KEY_LENGTH || value.length <= Integer.BYTES) {
            return false;
        }
        final boolean isSweep = ByteBuffer.wrap(key).getLong() == Long.MAX_VALUE;
        return isSweep || Integer.toUnsignedLong(StoredPage.wrap(value).getInt()) < trees.nextTableId();
    }

    private final class Orphan implements RowVisitor {
        private final int pageId;
        private final int level;
        private KeySpan keys;
        private long rows;
        private boolean isIntact = true;
        private boolean mayBeUserRows = true;
        private boolean mayBeSessionsOrLeases = true;
        private boolean mayBeExpiries = true;

        Orphan(final StoredPage page) {
            pageId = page.id;
            level = page.level();
            trees.visitPage(pageId, KeySpan.ALL, false, this);
        }

        @Override
        public boolean onRow(final byte[] key, final byte[] value) {
            keys = new KeySpan(rows++ == 0 ? key : keys.from(), RangeBounds.successor(key));
            final boolean isPlain = value.length > 0 && value[0] == 0;
            final boolean isExpiring = value.length > 2 * Long.BYTES && value[0] == 1;
            mayBeUserRows &= isPlain || isExpiring;
            mayBeSessionsOrLeases &= isSessionOrLease(key, value);
            mayBeExpiries &= isExpiry(key, value);
            return true;
        }

        @Override
        public boolean onLost(final KeySpan lost) {
            isIntact = false;
            return true;
        }
    }
}
