package io.cairn.wal;

import io.cairn.wal.io.DirectoryLock;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;

/**
 * Formats log directories, and distinguishes an existing log from an empty directory, a log with lost files and an unrelated directory.
 *
 * @hidden
 */
public final class LogFormat {
    private LogFormat() {
    }

    static DirectoryLock lock(final StorageIo storageIo, final Path dir) {
        try {
            storageIo.createDirectories(dir);
            storageIo.overwriteInPlace(dir);
            return storageIo.lock(dir);
        } catch (final StorageException failure) {
            final WalException.Kind kind = switch (failure.kind()) {
                case LOCKED -> WalException.Kind.LOCKED;
                case NO_SPACE -> WalException.Kind.NO_SPACE;
                default -> WalException.Kind.IO;
            };
            throw new WalException(kind, failure.getMessage(), failure);
        }
    }

    /**
     * Reads the identity, or formats the directory if it has neither an identity nor log data. The identity is written last, so a crash during
     * formatting leaves no identity, and the next open formats the directory again.
     */
    static LogIdentity readOrFormat(final WalContext context, final RecoveryReport report) {
        final StorageIo storageIo = context.storageIo();
        final Path dir = context.dir();
        if (storageIo.exists(dir.resolve(LogIdentity.FILE_NAME))) {
            final LogIdentity found = LogIdentity.read(storageIo, dir);
            if (context.clusterId() != 0 && found.clusterId() != context.clusterId()) {
                throw new WalException(
                    WalException.Kind.FOREIGN,
                    dir + ": the directory belongs to cluster " + found.clusterId() + ", not to " + context.clusterId() +
                        "; choose another directory");
            }
            new SegmentDirectory(storageIo, dir, found.clusterId()).refuseNewer(storageIo.list(dir));
            return found;
        }
        final List<String> names = storageIo.list(dir);
        for (final String name : names) {
            checkUnformatted(storageIo, dir, name);
        }
        for (final String name : names) {
            if (isLeftByFormatting(name)) {
                storageIo.delete(dir.resolve(name));
            }
        }
        StableFile.format(storageIo, dir, StableStore.newRecord(), LogMetadata.newRecord(1));
        storageIo.forceDirectory(dir);
        final long wanted = context.clusterId() != 0 ? context.clusterId() : context.newClusterId();
        final LogIdentity created = new LogIdentity(
            wanted != 0 ? wanted : context.storageIo().randomId(), context.epochClockMs().getAsLong(), context.storageIo().randomId(), false);
        created.publish(storageIo, dir);
        report.formatted(true);
        return created;
    }

    /** Keeps other users from reading the files that get new data in place. Any segment may, because it can be recycled, truncated or repaired. */
    static void makePrivate(final StorageIo storageIo, final Path dir) {
        for (final String name : storageIo.list(dir)) {
            if (SegmentNames.isActive(name) || SegmentNames.isSpare(name) || name.equals(StoreValues.FILE_NAME)) {
                storageIo.makePrivate(dir.resolve(name));
            }
        }
    }

    /**
     * Returns true if opening a log in the directory would format a new one. The directory need not exist. Returns false if it holds a log, the
     * remains of a log, or unrelated files.
     */
    public static boolean isBlank(final StorageIo storageIo, final Path dir) {
        if (storageIo.exists(dir.resolve(LogIdentity.FILE_NAME))) {
            return false;
        }
        try {
            for (final String name : storageIo.list(dir)) {
                checkUnformatted(storageIo, dir, name);
            }
            return true;
        } catch (final WalException refusal) {
            return false;
        }
    }

    /**
     * Returns true if a directory has both marks of a {@link LogStore}: its id and its file of values. Another log may have either by chance. A
     * directory whose identity cannot be read gives false, because opening its log says why.
     */
    public static boolean isLogStore(final StorageIo storageIo, final Path dir) {
        try {
            return storageIo.isRegularFile(dir.resolve(StoreValues.FILE_NAME)) && LogStore.isStore(storageIo, dir);
        } catch (final WalException | StorageException unreadable) {
            return false;
        }
    }

    /** Returns a number that a log keeps for life, and shares only with copies of its files. Throws if the log's identity cannot be read. */
    public static long fingerprint(final StorageIo storageIo, final Path dir) {
        final LogIdentity identity = LogIdentity.read(storageIo, dir);
        return identity.clusterId() ^ identity.createdMs();
    }

    /** Returns true if a log began as a {@link LogCopy} that may share files. Throws if the log's identity cannot be read. */
    public static boolean isSharingCopy(final StorageIo storageIo, final Path dir) {
        return LogIdentity.read(storageIo, dir).mayShare();
    }

    /** Returns the term in a log's hard state, which is 0 until a node has used the log. Throws if it cannot be read. */
    public static long storedTerm(final StorageIo storageIo, final Path dir) {
        try (StableFile file = StableFile.open(storageIo, dir, null)) {
            return new StableStore(file).term();
        }
    }

    /** Returns a log's serial number, which no release ever lowers: the limit of its segment ids. Throws if it cannot be read. */
    public static long serial(final StorageIo storageIo, final Path dir) {
        return LogMetadata.read(storageIo, dir).segmentIdLimit();
    }

    /** Returns the {@link #serial} of an open log, which its open has raised above that of its earlier copies. Makes a clean close raise it again. */
    public static long raiseSerial(final WriteAheadLog log) {
        return log.metadata().raiseSerial();
    }

    /** Returns the {@link #serial} that the log's clean close has made durable, or 0 if there was no such close. */
    public static long serialAtClose(final WriteAheadLog log) {
        return log.metadata().serialAtClose();
    }

    /** Returns the last index of a log that was closed cleanly, or -1 for any other. Throws if it cannot be read. */
    public static long lastIndexAtClose(final StorageIo storageIo, final Path dir) {
        final LogMetadata metadata = LogMetadata.read(storageIo, dir);
        return metadata.isClean() ? metadata.durableIndex() : -1;
    }

    /** Returns true if the log in {@code dir} has a term, a vote or entries that came after a copy of it was made. Throws if one is unreadable. */
    public static boolean isAhead(final StorageIo storageIo, final Path dir, final Path copy) {
        return Arrays.compare(progress(storageIo, dir), progress(storageIo, copy)) > 0;
    }

    /** Returns numbers that only grow in lexicographic order: a vote is reset only by a new term, and entries removed only by a new generation. */
    private static long[] progress(final StorageIo storageIo, final Path dir) {
        try (StableFile file = StableFile.open(storageIo, dir, null)) {
            final StableStore hardState = new StableStore(file);
            final LogMetadata metadata = new LogMetadata(file);
            long lastIndex = metadata.durableIndex();
            if (!metadata.isClean() && metadata.resetIndex() == LogMetadata.NONE) {
                final JudgedLog judged = JudgedLog.of(storageIo, dir, lastIndex);
                lastIndex = Math.max(judged.lastIndex(), judged.floor());
            }
            return new long[] {hardState.term(), hardState.vote(), metadata.generation(), lastIndex};
        }
    }

    private static boolean isLeftByFormatting(final String name) {
        return SegmentNames.isSpare(name) || name.equals(StableFile.FILE_NAME) || name.equals(LogIdentity.TEMPORARY_NAME);
    }

    /**
     * Checks one file of a directory that has no identity. Only the leftovers of an interrupted format are allowed. A named segment or hard state
     * means that the identity was lost, and any other file means that this is not a log directory.
     */
    private static void checkUnformatted(final StorageIo storageIo, final Path dir, final String name) {
        if (SegmentNames.isActive(name) || name.equals(StableFile.FILE_NAME) && StableFile.isUsed(storageIo, dir)) {
            throw new WalException(
                WalException.Kind.LOST,
                dir.resolve(LogIdentity.FILE_NAME) + ": the identity file is missing beside " + name,
                "restore it from a copy, or move the whole directory aside if you can afford to lose its data");
        }
        if (!isLeftByFormatting(name) && !name.equals(MappedStorageIo.LOCK_FILE_NAME) && !name.startsWith(".") && !name.equals("lost+found")) {
            throw new WalException(
                WalException.Kind.FOREIGN, dir.resolve(name) +
                    ": is not a log file, and the directory is not a log directory; choose an empty directory");
        }
    }
}
