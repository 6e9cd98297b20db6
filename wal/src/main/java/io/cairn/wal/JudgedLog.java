package io.cairn.wal;

import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;

/**
 * The {@link LogJudgement} of a log that is read without being opened, by the rules of a single node. It holds no file open.
 *
 * <p>The log may be running. A judgement that overtakes the appender sees a hole with entries after it, and one that meets a compaction sees a gap.
 * Damage differs from both in that it stays, so a refusal or warning counts only if a second judgement repeats it.
 *
 * @param lastIndex the last intact entry, or {@code firstIndex - 1}. Records in sealed segments have not been verified.
 * @param floor the highest index known to have been fsynced.
 * @param segments the files that hold the intact entries, by base index.
 * @param end what follows the last intact entry: empty for a regular end, or else the problem and its location.
 * @param refusal what a writer would throw, or null. {@code refused} is the same as a finding.
 * @param isLinkedCleanly true if the refusal or warning, if any, concerns only the end of the log.
 */
record JudgedLog(
    long firstIndex,
    long lastIndex,
    long floor,
    NavigableMap<Long, Path> segments,
    String end,
    List<WalFinding> warnings,
    WalException refusal,
    WalFinding refused,
    boolean isLinkedCleanly) {
    private static final int JUDGEMENTS_MAX = 5;

    /**
     * Judges the log in {@code dir}. The result includes every entry that was appended before the call, up to the first damage.
     *
     * @param coveredIndex the entries up to this index are not needed.
     * @throws WalException if the identity or the stable file is refused, or a reset is in progress.
     */
    static JudgedLog of(final StorageIo storageIo, final Path dir, final long coveredIndex) {
        JudgedLog judged = once(storageIo, dir, coveredIndex);
        for (int count = 1; count < JUDGEMENTS_MAX && (judged.refusal != null || !judged.warnings.isEmpty()); count++) {
            final JudgedLog again = once(storageIo, dir, coveredIndex);
            if (judged.isLinkedCleanly && again.isLinkedCleanly && again.lastIndex > judged.lastIndex) {
                // The entry at which the first judgement stopped was written during this call, and so was anything at which the second stopped.
                return new JudgedLog(again.firstIndex, again.lastIndex, again.floor, again.segments, "", List.of(), null, null, true);
            }
            if (Objects.equals(again.refused, judged.refused) && again.warnings.equals(judged.warnings)) {
                return again;
            }
            judged = again;
        }
        return judged;
    }

    /** Reads the metadata, and refuses a log that a reset in progress will discard. */
    static LogMetadata metadata(final StorageIo storageIo, final Path dir) {
        final LogMetadata metadata = LogMetadata.read(storageIo, dir);
        if (metadata.resetIndex() != LogMetadata.NONE) {
            throw new WalException(WalException.Kind.USAGE, dir + ": a snapshot was being installed up to entry " + metadata.resetIndex() +
                " when the member stopped, and the log before it is to go: start the member once, so that it finishes");
        }
        return metadata;
    }

    /** Judges the log once. It starts over if a file that it has listed is gone, because a running node renames its segments. */
    private static JudgedLog once(final StorageIo storageIo, final Path dir, final long coveredIndex) {
        for (int count = 1; ; count++) {
            try {
                return judge(storageIo, dir, coveredIndex);
            } catch (final StorageException failure) {
                if (failure.kind() != StorageException.Kind.NOT_FOUND || count == JUDGEMENTS_MAX) {
                    throw failure;
                }
            }
        }
    }

    private static JudgedLog judge(final StorageIo storageIo, final Path dir, final long coveredIndex) {
        final SegmentDirectory directory = new SegmentDirectory(storageIo, dir, LogIdentity.read(storageIo, dir).clusterId(), false);
        // The metadata is read before the names, because a writer records a segment there only after it has named it.
        return judge(storageIo, dir, directory, metadata(storageIo, dir), coveredIndex);
    }

    /** Judges a stopped log whose small files may be damaged. */
    static JudgedLog of(final StorageIo storageIo, final Path dir, final SalvagedFiles files, final long coveredIndex) {
        return judge(storageIo, dir, new SegmentDirectory(storageIo, dir, files.clusterId, false), files.metadata, coveredIndex);
    }

    /**
     * Lists the files. A real directory is read in pieces, so a segment that gets its final name meanwhile can be missed under both names. The next
     * listing then differs.
     */
    private static List<String> list(final StorageIo storageIo, final Path dir) {
        List<String> names = storageIo.list(dir);
        for (int count = 1; storageIo.isSystem() && count < JUDGEMENTS_MAX; count++) {
            final List<String> again = storageIo.list(dir);
            if (again.equals(names)) {
                break;
            }
            names = again;
        }
        return names;
    }

    private static JudgedLog judge(
        final StorageIo storageIo, final Path dir, final SegmentDirectory directory, final LogMetadata metadata, final long coveredIndex) {
        final RecoveredLog log = new RecoveredLog(metadata, directory);
        try {
            log.addFiles(list(storageIo, dir));
            final RecoveryReport report = new RecoveryReport();
            final LogJudgement judgement = new LogJudgement(metadata, directory, log, report, coveredIndex, true);
            final WalException refusal = judgement.judge();
            final NavigableMap<Long, Path> segments = new TreeMap<>();
            log.linkedSegments.forEach(scan -> segments.put(scan.segment().baseIndex(), scan.segment().path()));
            final long lastIndex = segments.isEmpty() ? log.firstIndex - 1 : log.end.index();
            final String end = refusal != null ? refusal.finding() :
                metadata.truncateFromIndex() == lastIndex + 1 ? "a truncation at entry " + (lastIndex + 1) + " was started" :
                report.tornIndex() < 0 && report.undecidedIndex() < 0 ? "" :
                log.tail().path() + ": offset " + log.end.offset() + ": " + log.last().intactEndReason();
            return new JudgedLog(log.firstIndex, lastIndex, log.evidence.durableIndex(), segments, end, report.warnings(), refusal,
                judgement.refused(), judgement.isLinkedCleanly());
        } finally {
            log.close();
        }
    }
}
