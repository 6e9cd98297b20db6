package io.cairn.engine.storage;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.cluster.membership.ConfigurationCodec;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.SnapshotContext;
import io.cairn.snapshot.catalog.SnapshotVerifier;
import io.cairn.snapshot.store.SnapshotArchive;
import io.cairn.wal.LogFormat;
import io.cairn.wal.LogReader;
import io.cairn.wal.WalException;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.layout.RecordDescriptor;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * Binds a store's log directory and snapshot directory to its data directory, so that a copy never works on the files of its source. The files
 * themselves cannot tell: a checkpoint has the log id and the snapshots of its source, and the source's log continues them.
 *
 * <p>A directory inside a data directory belongs to that store. A store that has a directory elsewhere, or that is a restore or a checkpoint, also
 * keeps an {@link OwnerFile} in each of the three. Its id is that of the history that the copy began, or else the fingerprint of its log.
 *
 * <p>Crash safety: the data directory gets its file last, and only that file makes the other two required. Until then the id is derived, always with
 * the same result, so the next start completes the work.
 */
public final class StoreDirectories {
    private final StorageIo io;
    private final Path dir;
    private final Path wal;
    private final Path snapshots;
    private final boolean startsAsMember;

    public StoreDirectories(final StorageIo io, final Path dir, final Path wal, final Path snapshots) {
        this(io, dir, wal, snapshots, false);
    }

    private StoreDirectories(final StorageIo io, final Path dir, final Path wal, final Path snapshots, final boolean startsAsMember) {
        this.io = io;
        this.dir = dir;
        this.wal = wal;
        this.snapshots = snapshots;
        this.startsAsMember = startsAsMember;
    }

    static StoreDirectories of(final NodeSettings settings) {
        return new StoreDirectories(settings.storageIo(), settings.dataDirectory(), NodeStorage.walDirectory(settings),
            NodeStorage.snapshotDirectory(settings), settings.member());
    }

    private MountsFile mounts() {
        return new MountsFile(io, dir, wal, snapshots);
    }

    /** Throws if the volume of the snapshots or of the data directory is detached. It changes nothing, and needs no lock. */
    public void checkMounts() {
        mounts().check();
    }

    /** Throws if the log or the snapshots belong to another store, or the log is an older copy. It changes nothing, and needs no lock. */
    public void check() {
        check(wal, NodeStorage.WAL_DIRECTORY, "wal.dir");
        check(snapshots, NodeStorage.SNAPSHOT_DIRECTORY, "snapshot.dir");
        checkLogIsCurrent();
    }

    /** Throws if the store has gone on with another copy of this log. A log that cannot be read passes, because opening it says why. */
    public void checkLogIsCurrent() {
        final LogSerial recorded = LogSerial.read(io, dir);
        final boolean hasOlderSerial;
        try {
            hasOlderSerial = isLogOf(recorded) && LogFormat.serial(io, wal) < recorded.serial();
        } catch (final WalException damaged) {
            return;
        }
        final Path last = LogLocation.find(io, dir);
        final OwnerFile mark = OwnerFile.read(io, wal);
        // If a link was pointed at the copy, only the copy's owner file tells where the log was.
        final Path original = mark == null || !io.isSameFile(last, wal) ? last : RecordedPath.parse(mark.directory());
        final List<String> evidence = new ArrayList<>();
        if (hasOlderSerial) {
            evidence.add(dir.resolve(LogSerial.NAME).toString());
        }
        // A single node's owner may give up its writes. The cluster counts on those that a member has acknowledged, and on its vote.
        final boolean mayGoBack = !hasOlderSerial && !isMember();
        final boolean isOutdated = isBehind(original) && !(mayGoBack && wasPutBackWhole(recorded, original));
        if (isOutdated) {
            evidence.add(original.toString());
        }
        if (!evidence.isEmpty()) {
            final String otherwise = isMember() ?
                "or, if other members have the data, start the member with empty directories for its data, log and snapshots" :
                "to give up the writes since the copy instead, move aside " + String.join(" and ", evidence);
            throw new EngineException(wal + ": this is an older copy of the log that " + dir + " last used at " + (isOutdated ? original : last) +
                ": mount its disk, or set wal.dir to where it is; " + otherwise);
        }
    }

    /** The file tells every reader, whatever its settings. The settings tell of a member that has lost the file, or of a copy from before it. */
    private boolean isMember() {
        return startsAsMember || io.exists(dir.resolve(BootstrapFile.FILE_NAME));
    }

    private boolean isLogOf(final LogSerial recorded) {
        return recorded != null && fingerprint(wal).equals(OptionalLong.of(recorded.fingerprint()));
    }

    /**
     * Returns true if the data directory and the snapshots are as old as a log whose serial number is not outdated. A closed log gets ahead only by a
     * start, which the data directory would have recorded. A former log inside that directory shows that it was not replaced. One that has
     * not been started more often than this log is itself a copy that was put back, and this log is the one that was given up.
     */
    private boolean wasPutBackWhole(final LogSerial recorded, final Path former) {
        if (!isLogOf(recorded) || io.realPath(former).startsWith(io.realPath(dir)) ||
            LogFormat.serial(io, former) <= LogFormat.serial(io, wal)) {
            return false;
        }
        final long lastIndex = LogFormat.lastIndexAtClose(io, wal);
        return lastIndex >= 0 && (!io.exists(snapshots) || listSnapshots(snapshots).stream().allMatch(manifest -> manifest.index() <= lastIndex));
    }

    private List<SnapshotManifest> listSnapshots(final Path place) {
        return new SnapshotArchive(new SnapshotContext().dir(place).storageIo(io).conclude()).list();
    }

    /** The serial number misses the writes before a kill, and those of an earlier release. The former log shows them, if it can still be read. */
    private boolean isBehind(final Path former) {
        try {
            if (io.isSameFile(former, wal) || !WriteAheadLog.isFormatted(io, former)) {
                return false;
            }
            final OwnerFile owner = OwnerFile.read(io, former);
            final boolean namesThisStore = owner != null && io.isSameFile(RecordedPath.parse(owner.dataDirectory()), dir);
            final boolean isOwn = namesThisStore || io.realPath(former).startsWith(io.realPath(dir));
            return isOwn && fingerprint(former).equals(fingerprint(wal)) && LogFormat.isAhead(io, former, wal);
        } catch (final StorageException | WalException unreadable) {
            return false;
        }
    }

    /** Returns true if all three directories name their owner, so that a refusal is not the result of damage. */
    public boolean areMarksIntact() {
        try {
            return Stream.of(dir, wal, snapshots).allMatch(place -> OwnerFile.read(io, place) != null);
        } catch (final StorageException unreadable) {
            return false;
        }
    }

    private void check(final Path place, final String defaultName, final String setting) {
        if (!io.exists(place) || io.isSameFile(place, dir)) {
            return;
        }
        final Path home = dir.resolve(defaultName);
        final Path parent = io.realPath(place).getParent();
        final boolean hasOtherHome = io.exists(home) && !io.isSameFile(place, home);
        final String remedy = "; set " + setting + " to this store's own directory" + (hasOtherHome ? ", " + home : "");
        final OwnerFile owner = OwnerFile.read(io, place);
        if (owner != null) {
            if (!isOwner(owner, place)) {
                final boolean isTwin = isStore(dir) && storeId(dir).orElse(0) == owner.storeId();
                throw new EngineException(place + ": belongs to another store, which was last opened as " + owner.dataDirectory() + remedy +
                    (isTwin ? "; if you have moved that store by copying it, rename its old data directory" : ""));
            }
        } else if (io.realPath(place).endsWith(defaultName) && !io.isSameFile(parent, dir) && isStore(parent)) {
            throw new EngineException(place + ": belongs to another store, " + parent + remedy);
        } else if (!io.isSameFile(place, home) && hasData(place)) {
            checkUnmarked(place, home, remedy);
        } else if (place.equals(wal) && isLogOfOtherCheckpoint()) {
            throw new EngineException(place + ": is the log of a checkpoint, not the one that " + dir + " last used; put that one back, or to roll " +
                "back, put the whole checkpoint in the place of " + dir);
        }
    }

    /** An engine's checkpoint has no owner files until its first start, so only the data directory can tell that the log is not its own. */
    private boolean isLogOfOtherCheckpoint() {
        final LogSerial recorded = LogSerial.read(io, dir);
        if (recorded == null || isUnopenedCopy() || fingerprint(wal).orElse(recorded.fingerprint()) == recorded.fingerprint()) {
            return false;
        }
        return LogFormat.isSharingCopy(io, wal);
    }

    /** Returns true for a restore or a checkpoint that has not got its owner files yet. */
    boolean isUnopenedCopy() {
        return io.exists(dir.resolve(History.FILE_NAME)) && !io.exists(dir.resolve(OwnerFile.NAME));
    }

    /** A data directory that was copied by hand has the id of its original, which keeps the other directories for as long as it exists. */
    private boolean isOwner(final OwnerFile owner, final Path place) {
        final Path lastDir = RecordedPath.parse(owner.dataDirectory());
        if (storeId(dir).orElse(owner.storeId()) != owner.storeId()) {
            return false;
        }
        if (io.isSameFile(lastDir, dir)) {
            return true;
        }
        final boolean hasPlaceMoved = !io.isSameFile(RecordedPath.parse(owner.directory()), place);
        return isStore(dir) && (hasPlaceMoved || !holdsStore(lastDir, owner.storeId()));
    }

    private boolean holdsStore(final Path dataDirectory, final long storeId) {
        try {
            return isStore(dataDirectory) && storeId(dataDirectory).orElse(storeId) == storeId;
        } catch (final StorageException inaccessible) {
            return false;
        }
    }

    /** Judges a directory elsewhere that names no owner: one that an earlier release has used, or that has just been moved there. */
    private void checkUnmarked(final Path place, final Path home, final String remedy) {
        final OwnerFile mark = OwnerFile.read(io, dir);
        if (mark != null) {
            final boolean isProvenLog = place.equals(wal) && isLogOf(LogSerial.read(io, dir));
            if (isProvenLog && io.isSameFile(RecordedPath.parse(mark.dataDirectory()), dir)) {
                return;
            }
            throw new EngineException(place + ": has no intact " + OwnerFile.NAME + ", so it may belong to another store" + remedy +
                "; if this is the right one, move aside " + dir.resolve(OwnerFile.NAME));
        }
        final Path own = place.equals(wal) ? LogLocation.find(io, dir) : home;
        final boolean isCopyWithOwnFiles = io.exists(dir.resolve(History.FILE_NAME)) && io.exists(own);
        if (isCopyWithOwnFiles && !wasMovedFrom(place, own)) {
            throw new EngineException(place + ": belongs to another store, because " + dir + " is a checkpoint or a restore with files of its own" +
                remedy + "; if you have moved them, rename " + own);
        }
        if (place.equals(wal) && !wasEverOpened() && hasNodeUsedLog()) {
            throw new EngineException(place + ": belongs to another store, because it has been used and " + dir + " has not" + remedy +
                "; to take that log over, move it to " + home);
        }
    }

    private boolean wasEverOpened() {
        final boolean isUsedOriginal = isStore(dir) && !io.exists(dir.resolve(History.FILE_NAME));
        return isUsedOriginal || io.exists(dir.resolve(LogLocation.FILE_NAME)) || io.exists(dir.resolve(BootstrapFile.FILE_NAME));
    }

    /** The log of a new copy has no term, unless its last entry begins the copy's history. */
    private boolean hasNodeUsedLog() {
        if (LogFormat.storedTerm(io, wal) == 0) {
            return false;
        }
        try (LogReader last = new LogReader(io, wal)) {
            last.seek(Math.max(last.firstIndex(), last.floor()));
            final boolean isConfiguration = last.next() && last.type() == RecordDescriptor.CONFIGURATION;
            return !isConfiguration || ConfigurationCodec.decode(last.payload(), 0, last.payload().capacity()).historyId() != History.read(io, dir);
        }
    }

    private boolean wasMovedFrom(final Path place, final Path home) {
        if (place.equals(wal)) {
            return !WriteAheadLog.isFormatted(io, home) || fingerprint(home).equals(fingerprint(place));
        }
        return listSnapshots(place).stream().anyMatch(manifest -> History.of(manifest) == History.ofDirectory(io, dir, manifest));
    }

    private boolean hasData(final Path place) {
        return WriteAheadLog.isFormatted(io, place) || !new SnapshotVerifier(io).names(place).isEmpty();
    }

    private boolean isStore(final Path dataDirectory) {
        return Stream.of(MachineIdentity.FILE_NAME, History.FILE_NAME).map(dataDirectory::resolve).anyMatch(io::isRegularFile);
    }

    /** Returns the id of the store in a data directory, or nothing if it depends on a log that cannot be read. Opening that log then says why. */
    private OptionalLong storeId(final Path dataDirectory) {
        final OwnerFile recorded = OwnerFile.read(io, dataDirectory);
        final long id = recorded != null ? recorded.storeId() : History.read(io, dataDirectory);
        return id != 0 ? OptionalLong.of(id) : fingerprint(wal);
    }

    private OptionalLong fingerprint(final Path log) {
        try {
            return OptionalLong.of(LogFormat.fingerprint(io, log));
        } catch (final StorageException | WalException unreadable) {
            return OptionalLong.empty();
        }
    }

    /**
     * Records the owner and the present paths and mounts, once the store has been checked and opened.
     *
     * @param syncStore makes the file {@code machine} durable, without which the data directory would not count as that owner.
     */
    void bind(final Runnable syncStore) {
        final boolean isMarked = io.exists(dir.resolve(OwnerFile.NAME)) || io.exists(dir.resolve(History.FILE_NAME));
        final String mounts = mounts().describe();
        if (isMarked || !mounts.isEmpty() || isElsewhere(wal, NodeStorage.WAL_DIRECTORY) || isElsewhere(snapshots, NodeStorage.SNAPSHOT_DIRECTORY)) {
            syncStore.run();
            try {
                storeId(dir).ifPresent(this::bind);
                mounts().write(mounts);
            } catch (final StorageException failure) {
                // A full disk must not prevent the node from starting. The next start writes the files.
                if (failure.kind() != StorageException.Kind.NO_SPACE) {
                    throw failure;
                }
            }
        }
    }

    /** Durably gives all three directories to the store with this id. */
    public void bind(final long storeId) {
        for (final Path place : List.of(wal, snapshots, dir)) {
            new OwnerFile(storeId, RecordedPath.textOf(io.realPath(dir)), RecordedPath.textOf(io.realPath(place))).write(io, place);
        }
    }

    /** Returns true if a directory would stay behind when the data directory is replaced: by its setting, as a link or as a mount point. */
    private boolean isElsewhere(final Path place, final String defaultName) {
        return !io.realPath(place).equals(io.realPath(dir).resolve(defaultName)) || io.areOnDifferentDevices(place, dir);
    }
}
