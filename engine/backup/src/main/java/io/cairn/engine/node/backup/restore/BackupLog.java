package io.cairn.engine.node.backup.restore;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.node.backup.ArchiveCursor;
import io.cairn.engine.node.backup.BackupCatalog;
import io.cairn.engine.node.backup.LogPoint;
import io.cairn.engine.storage.BackupDirectory;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.ReadPace;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.layout.EntryReader;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * The log of a backup up to a restore point, for a replay that reads the backup in place. It refuses what a restore refuses. The
 * backup may go on meanwhile. Not thread-safe.
 */
public final class BackupLog implements EntryReader {
    private final Path dir;
    private final BackupCatalog catalog;
    private final List<String> warnings;
    /** The entry at which a restore would end. */
    private final LogPoint last;
    private final long firstIndex;
    /** Null before {@link #seek}. */
    private ArchiveCursor cursor;

    /** @param toIndex the last entry to read, or {@link Long#MAX_VALUE} for the end of the backup. */
    public BackupLog(final StorageIo io, final Path dir, final long toIndex) {
        final Path absolute = dir.toAbsolutePath().normalize();
        if (absolute.endsWith(NodeStorage.SNAPSHOT_DIRECTORY) && BackupDirectory.isDataDirectory(io, absolute.getParent())) {
            throw new EngineException(dir + ": these are a node's snapshots, without its newest writes; name " + absolute.getParent());
        }
        this.dir = dir;
        catalog = new BackupCatalog(io, dir, ReadPace.NONE);
        final BackupCatalog.Plan plan = toIndex == Long.MAX_VALUE ? catalog.plan(null) : catalog.planUntil(null, toIndex);
        last = catalog.log().lastContiguous(LogPoint.of(plan.snapshot()), plan.index());
        // A replay starts from a snapshot even if the log begins with its first entry, unless that is the empty one.
        firstIndex = Math.max(catalog.snapshots().containsKey(0L) ? 0 : 1, catalog.log().startOfRun(plan.snapshot().index())) + 1;
        if (mayLackEntries()) {
            warnings = List.of(BackupCatalog.salvageWarning(dir, last.index()));
        } else {
            warnings = BackupCatalog.isBackup(io, dir) ? List.of() :
                List.of(dir + " has only snapshots, so any writes after entry " + last.index() + " are not in it");
        }
    }

    /** Returns the index of the last entry to read. */
    public long lastIndex() {
        return last.index();
    }

    @Override
    public long firstIndex() {
        return firstIndex;
    }

    @Override
    public long floor() {
        return last.index();
    }

    @Override
    public boolean isClosedInOrder() {
        return true;
    }

    /** @param fromIndex must follow one of the backup's snapshots. */
    @Override
    public void seek(final long fromIndex) {
        close();
        // That snapshot may be newer than the catalog.
        final Map.Entry<Long, SnapshotManifest> known = catalog.snapshots().floorEntry(fromIndex - 1);
        final LogPoint start = known == null ? null : catalog.log().lastContiguous(LogPoint.of(known.getValue()), fromIndex - 1);
        if (start == null || start.index() != fromIndex - 1) {
            throw new EngineException(dir + ": the backup changed while it was read; open it again");
        }
        cursor = new ArchiveCursor(catalog.log(), start, last.index());
    }

    @Override
    public boolean next() {
        if (!cursor.next()) {
            return false;
        }
        // From an older snapshot, the files can lead through entries that were never committed.
        if (index() == last.index() && chain() != last.chain()) {
            throw new EngineException(dir + ": the log in this backup does not lead from an older snapshot to entry " + last.index());
        }
        return true;
    }

    @Override
    public String end() {
        return cursor != null && index() >= last.index() ? "" : null;
    }

    @Override
    public List<String> warnings() {
        return warnings;
    }

    @Override
    public boolean mayLackEntries() {
        return catalog.isSalvaged(last.index());
    }

    @Override
    public long index() {
        return cursor.point().index();
    }

    @Override
    public long term() {
        return cursor.point().term();
    }

    @Override
    public int chain() {
        return cursor.point().chain();
    }

    @Override
    public int type() {
        return cursor.entry().type();
    }

    @Override
    public int flags() {
        return cursor.entry().flags();
    }

    @Override
    public long timestampMs() {
        return cursor.entry().timestampMs();
    }

    @Override
    public DirectBuffer payload() {
        return cursor.entry().payload();
    }

    @Override
    public void close() {
        CloseHelper.close(cursor);
    }
}
