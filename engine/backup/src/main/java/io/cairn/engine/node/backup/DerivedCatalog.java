package io.cairn.engine.node.backup;

import io.cairn.engine.cluster.membership.ConfigurationCodec;
import io.cairn.engine.storage.History;
import io.cairn.snapshot.SnapshotManifest;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Adds to a stored catalogue what the other files of the backup show beyond its end: everything if it is lost or an earlier release wrote the
 * backup, and otherwise what a follower or an earlier release has added since.
 */
final class DerivedCatalog {
    private DerivedCatalog() {
    }

    /** @param stored null if there is none. */
    static CatalogFile of(final BackupCatalog files, final CatalogFile stored) {
        final CatalogFile known = stored == null ? CatalogFile.EMPTY : stored;
        final BackupInfo info = files.info();
        if (info == null || info.index() <= Math.max(0, known.lastIndex())) {
            return known;
        }
        final Collection<SnapshotManifest> added = files.snapshots().subMap(known.lastIndex(), false, info.index(), true).values();
        final List<BackupCatalog.Span> spans = new ArrayList<>(known.spans());
        final List<BackupPoint> points = new ArrayList<>(known.points());
        if (added.isEmpty() && !spans.isEmpty()) {
            final BackupCatalog.Span last = spans.remove(spans.size() - 1);
            spans.add(new BackupCatalog.Span(last.firstIndex(), last.firstMs(), info.index(), last.lastMs()));
        } else {
            // Which entries in between were ever there is not known.
            spans.add(new BackupCatalog.Span(info.index(), 0, info.index(), 0));
        }
        final Set<String> bases = files.snapshots().values().stream().flatMap(manifest -> manifest.base().stream())
            .map(SnapshotManifest.SnapshotBase::name).collect(Collectors.toSet());
        long committedIndex = known.committedIndex();
        for (final SnapshotManifest snapshot : added) {
            final boolean isLast = snapshot.index() == files.snapshots().floorKey(info.index());
            final LogPoint end = isLast ? files.log().reach(LogPoint.of(snapshot), info.index()) : LogPoint.of(snapshot);
            final boolean isDoubtful = isLast && files.hasStoredInfo() && info.currentAtMs() == 0;
            final boolean isOfCluster = snapshot.configuration().length > 0 && ConfigurationCodec.decode(snapshot.configuration()).clusterId() != 0;
            final long takenMs = isLast ? Math.max(info.currentAtMs(), snapshot.createdMs()) : snapshot.createdMs();
            points.add(new BackupPoint(isLast ? info.historyId() : History.of(snapshot), end.index(), end.timestampMs(), takenMs, snapshot.name(),
                isDoubtful && !isOfCluster, isLast || !bases.contains(snapshot.name())));
            if (isDoubtful && isOfCluster) {
                committedIndex = snapshot.index();
            }
        }
        // The empty snapshot alone was never a backup.
        points.removeIf(point -> point.index() == 0);
        return new CatalogFile(known.floorIndex(), committedIndex, known.hasSeenFork(), known.sourceId(), known.prunedMs(), points, spans);
    }
}
