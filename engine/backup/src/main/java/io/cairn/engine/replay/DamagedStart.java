package io.cairn.engine.replay;

import io.cairn.engine.storage.NodeSettings;
import io.cairn.fsm.salvage.StoredTrees;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.store.SnapshotArchive;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * A snapshot with lost pages, from which a replay starts because no intact one will do.
 *
 * <p>A damaged leaf or large value loses its rows, unless the log has replaced them. A damaged branch usually loses none, although the report may
 * list key ranges that held no rows. Rows are lost if two tables have lost branches in the same key range. A damaged page index loses nothing, unless
 * the pages that its damaged part lists are damaged too.
 *
 * <p>Without the list of tables, the writes in the log are lost. An older snapshot is read if there is one of similar size, and otherwise the tables
 * are named {@code unnamed-1} and so on. If a branch is lost as well, each part of its table becomes a table, so keys that are reported as lost may
 * be in another part. If there are too many parts, the smallest share tables named {@code mixed-1} and so on.
 *
 * @param isContinued false if the log cannot be applied to it.
 */
record DamagedStart(SnapshotManifest manifest, StoredTrees trees, boolean isContinued) {
    /** Returns the newest snapshot up to an index that has its catalog and that the log continues, or null. */
    static DamagedStart continued(final SnapshotArchive archive, final long firstIndex, final long indexMax) {
        return withCatalog(archive, indexMax, manifest -> manifest.index() + 1 >= firstIndex, true);
    }

    /**
     * Returns the best snapshot for a salvage, or null if there is none. If the newest has lost its catalog, an older state with named tables is
     * better, unless it is much smaller.
     */
    static DamagedStart forSalvage(final SnapshotArchive archive, final long firstIndex, final long indexMax) {
        final SnapshotManifest newest = candidates(archive, indexMax).stream().findFirst().orElse(null);
        if (newest == null) {
            return null;
        }
        DamagedStart start = continued(archive, firstIndex, indexMax);
        if (start == null) {
            final List<SnapshotManifest> all = archive.listWithDamaged();
            start = withCatalog(archive, indexMax, older -> 2 * older.liveBytes() >= newest.liveBytes() && hasOldest(older, all), false);
        }
        if (start == null) {
            start = new DamagedStart(newest, archive.openDamaged(newest), false);
        }
        return start;
    }

    private static boolean hasOldest(final SnapshotManifest top, final List<SnapshotManifest> all) {
        return !top.isIncremental() || top.oldest() == null || all.stream().anyMatch(other -> other.name().equals(top.oldest()));
    }

    static List<SnapshotManifest> candidates(final SnapshotArchive archive, final long indexMax) {
        return archive.listWithDamaged().stream()
            .filter(each -> each.index() > 0 && each.index() <= indexMax && NodeSettings.KEY_VALUE_NAME.equals(each.machineName())).toList();
    }

    private static DamagedStart withCatalog(
        final SnapshotArchive archive, final long indexMax, final Predicate<SnapshotManifest> isEligible, final boolean isContinued) {
        for (final SnapshotManifest manifest : candidates(archive, indexMax).stream().filter(isEligible).toList()) {
            final StoredTrees trees = archive.openDamaged(manifest);
            if (trees.hasCatalog()) {
                return new DamagedStart(manifest, trees, isContinued);
            }
            trees.close();
        }
        return null;
    }

    List<String> warnings() {
        final List<String> lines = new ArrayList<>();
        lines.add("no intact snapshot is left that the log continues; reading what remains of " + manifest.name());
        if (!trees.hasCatalog()) {
            lines.add("the list of tables is lost: their rows are in tables called unnamed-1 and so on, and any of them may be missing");
            if (trees.tables().stream().anyMatch(table -> table.name().startsWith(StoredTrees.MIXED))) {
                lines.add("there are too many parts to keep apart: a table called mixed-1 and so on may have the rows of several");
            }
        }
        if (!isContinued) {
            lines.add("the rows are those of entry " + manifest.index() + ", because no later entry can be applied to them");
        }
        if (trees.unassignedRows() > 0) {
            lines.add(trees.unassignedRows() + " intact rows are left out, because they fit the lost ranges of several tables");
        }
        return lines;
    }
}
