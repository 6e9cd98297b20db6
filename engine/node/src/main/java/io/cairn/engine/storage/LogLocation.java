package io.cairn.engine.storage;

import io.cairn.engine.client.EngineException;
import io.cairn.fsm.rules.FeatureLevel;
import io.cairn.snapshot.catalog.SnapshotVerifier;
import io.cairn.wal.LogFormat;
import io.cairn.wal.WalException;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;

/**
 * Verifies that a data directory is opened with the same log that it was used with. An unmounted disk, or a missing or mistyped {@code wal.dir},
 * looks like a log that has not been created yet. Creating a new one would silently lose all entries.
 *
 * <p>A log must exist if there is a snapshot or the file {@code machine}. That file is written after the log is durable and before its first entry,
 * so a crash during the very first start leaves a directory that passes the check. If the log is outside the data directory, the file {@code log}
 * records its path for operators, and its id so that a different log is detected:
 *
 * <pre>
 * cairn-log 1 IDENTITY PATH crc=xxxxxxxx
 * </pre>
 *
 * <p>The file is updated when the log is moved. Without it, only the path hint and the id check are lost.
 *
 * <p>The file's version is one more than the highest {@link FeatureLevel} that a single node may have used in the log, so that an older release
 * rejects the directory instead of misreading entries. For a log in the default location the text is {@code default}.
 */
public final class LogLocation {
    static final String FILE_NAME = "log";

    private static final String TITLE = "cairn-log ";
    private static final String DEFAULT_LOCATION = "default";

    private final StorageIo storageIo;
    private final Path dataDirectory;
    private final Path logDirectory;
    private final CheckedLine line;
    private final String recordedLocation;

    LogLocation(final StorageIo storageIo, final Path dataDirectory, final Path logDirectory) {
        this.storageIo = storageIo;
        this.dataDirectory = dataDirectory;
        this.logDirectory = logDirectory;
        line = new CheckedLine(storageIo, dataDirectory, FILE_NAME, TITLE);
        final String text = line.read(FeatureLevel.CURRENT + 1);
        recordedLocation = DEFAULT_LOCATION.equals(text) ? null : text;
    }

    /** Returns the directory in which a node last opened its log, without needing the node's configuration. */
    public static Path find(final StorageIo storageIo, final Path dataDirectory) {
        final Path below = dataDirectory.resolve(NodeStorage.WAL_DIRECTORY);
        final LogLocation location = new LogLocation(storageIo, dataDirectory, below);
        final Path last = location.recordedLocation == null ? below : RecordedPath.parse(
            location.recordedLocation.substring(location.recordedLocation.indexOf(' ') + 1));
        // If the data directory was copied, the recorded path may still point into the original. Use the copy's own log in that case.
        return storageIo.exists(last.resolveSibling(MachineIdentity.FILE_NAME)) ? dataDirectory.resolve(last.getFileName()) : last;
    }

    /** Checks the log directory of a single node like {@link #check(Path, boolean)}, without opening the node. */
    public static void check(final StorageIo storageIo, final Path dataDirectory, final Path logDirectory, final Path snapshotDirectory) {
        new LogLocation(storageIo, dataDirectory, logDirectory).check(snapshotDirectory, false);
    }

    /**
     * Checks the log directory. Must be called before anything is created in it.
     *
     * @param isMember true for a cluster member, for which the error suggests rejoining with an empty directory.
     * @throws EngineException if the expected log is missing, or a different log is in its place.
     */
    void check(final Path snapshotDirectory, final boolean isMember) {
        if (!LogFormat.isBlank(storageIo, logDirectory)) {
            checkIdentity();
        } else if (storageIo.exists(dataDirectory.resolve(MachineIdentity.FILE_NAME)) ||
            !new SnapshotVerifier(storageIo).names(snapshotDirectory).isEmpty()) {
            throw new EngineException(logDirectory + ": there is no log here, and " + dataDirectory + " was used with one" + describeLastLocation() +
                ": mount its disk, or set wal.dir to where it is; if it is permanently lost, " +
                (isMember ? "move aside " + dataDirectory + " and start the member again, and the others send it everything" :
                    "restore both from a copy, or move aside " + dataDirectory + " to begin with nothing"));
        }
    }

    private void checkIdentity() {
        final long identity;
        try {
            identity = WriteAheadLog.clusterIdOf(storageIo, logDirectory);
        } catch (final StorageException | WalException unreadable) {
            // Opening the log will report this error, together with the remedy.
            return;
        }
        if (recordedLocation != null && !recordedLocation.startsWith(Long.toHexString(identity) + " ")) {
            throw new EngineException(logDirectory + ": this log is not the one that " + dataDirectory + " was used with" + describeLastLocation() +
                ": mount its disk, or set wal.dir to where it is; if this is the right one, move aside " + dataDirectory.resolve(FILE_NAME));
        }
    }

    private String describeLastLocation() {
        final Path below = dataDirectory.resolve(NodeStorage.WAL_DIRECTORY);
        if (recordedLocation != null) {
            return ", last at " + recordedLocation.substring(recordedLocation.indexOf(' ') + 1);
        }
        return LogFormat.isBlank(storageIo, below) ? "" : " (" + below + " holds one)";
    }

    /**
     * Records the log's id and location, after it has been opened and found to belong to this directory.
     *
     * @param level the feature level to record, unless a higher one is already recorded.
     * @return the feature level that is recorded now.
     */
    int recordLocation(final long identity, final int level) {
        final String text = Long.toHexString(identity) + " " + RecordedPath.textOf(logDirectory.toAbsolutePath().normalize());
        final boolean isDefault = recordedLocation == null && logDirectory.equals(dataDirectory.resolve(NodeStorage.WAL_DIRECTORY));
        final int recorded = Math.max(FeatureLevel.BASE, line.version() - 1);
        final int wanted = Math.max(recorded, level);
        if (wanted == recorded && (isDefault || text.equals(recordedLocation))) {
            return recorded;
        }
        try {
            line.write(wanted + 1, isDefault ? DEFAULT_LOCATION : text);
            return wanted;
        } catch (final StorageException failure) {
            if (failure.kind() != StorageException.Kind.NO_SPACE) {
                throw failure;
            }
            // A full disk must not prevent the node from starting. The next start writes the file.
            return recorded;
        }
    }
}
