package io.cairn.engine.node.backup;

import io.cairn.engine.storage.CheckedLine;
import io.cairn.engine.storage.History;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The file {@code .catalog}: what a backup directory promises. {@link BackupInfo} adds the newest entry, which a follower moves too often to rewrite
 * this file for it. Earlier releases ignore a hidden file, so they can still restore and continue the backup.
 *
 * @param floorIndex retention has given up the restore points of the present history before this entry.
 * @param committedIndex the entries after this one were read from a member's directory, and may never be committed; or {@link #ALL_COMMITTED}.
 * @param hasSeenFork true from the refusal of a source with other entries, until a source proves that it has those of the backup.
 * @param sourceId the {@link SourceId} of the last accepted source, which needs no such proof. It is unknown once that source may be the fork.
 * @param prunedMs the wall-clock time of a recent run that pruned by age, which a later run can confirm; or 0.
 * @param points the backups, oldest first.
 * @param spans the entries that a restore can stop at, oldest first. What lies between two spans is a gap.
 */
public record CatalogFile(
    long floorIndex, long committedIndex, boolean hasSeenFork, long sourceId, long prunedMs, List<BackupPoint> points,
    List<BackupCatalog.Span> spans) {
    public static final String FILE_NAME = ".catalog";
    public static final long ALL_COMMITTED = -1;
    static final CatalogFile EMPTY = new CatalogFile(0, ALL_COMMITTED, false, SourceId.UNKNOWN, 0, List.of(), List.of());

    private static final int LENGTH_MAX = 256 << 20;
    private static final Pattern HEAD =
        Pattern.compile("floor=(\\d+) committed=(-?\\d+) fork=(true|false)(?: source=(\\p{XDigit}{1,16}))?(?: pruned=(\\d+))?");
    private static final Pattern POINT = Pattern.compile(
        "backup history=(\\p{XDigit}+) index=(\\d+) time=(-?\\d+) taken=(-?\\d+) snapshot=(\\S+) salvaged=(true|false) counted=(true|false)");
    private static final Pattern SPAN = Pattern.compile("range first=(\\d+) time=(-?\\d+) last=(\\d+) time=(-?\\d+)");

    /** Returns null if the file is missing or damaged. */
    static CatalogFile read(final StorageIo io, final Path dir) {
        final String text = Objects.requireNonNullElse(file(io, dir).read(), "");
        final Matcher head = HEAD.matcher(text);
        if (!head.lookingAt()) {
            return null;
        }
        final List<BackupPoint> points = POINT.matcher(text).results().map(line -> new BackupPoint(
            Long.parseUnsignedLong(line.group(1), 16), number(line, 2), number(line, 3), number(line, 4), line.group(5),
            Boolean.parseBoolean(line.group(6)), Boolean.parseBoolean(line.group(7)))).toList();
        final List<BackupCatalog.Span> spans = SPAN.matcher(text).results()
            .map(line -> new BackupCatalog.Span(number(line, 1), number(line, 2), number(line, 3), number(line, 4))).toList();
        final long sourceId = head.group(4) == null ? SourceId.UNKNOWN : Long.parseUnsignedLong(head.group(4), 16);
        final long prunedMs = head.group(5) == null ? 0 : number(head, 5);
        return new CatalogFile(number(head, 1), number(head, 2), Boolean.parseBoolean(head.group(3)), sourceId, prunedMs, points, spans);
    }

    private static long number(final MatchResult line, final int group) {
        return Long.parseLong(line.group(group));
    }

    /** Replaces the file atomically and durably, unless it says the same already. */
    void write(final StorageIo io, final Path dir) {
        final List<String> lines = new ArrayList<>();
        lines.add("floor=" + floorIndex + " committed=" + committedIndex + " fork=" + hasSeenFork + " source=" + Long.toHexString(sourceId) +
            (prunedMs > 0 ? " pruned=" + prunedMs : ""));
        for (final BackupPoint point : points) {
            lines.add("backup history=" + History.name(point.historyId()) + " index=" + point.index() + " time=" + point.timestampMs() +
                " taken=" + point.takenMs() + " snapshot=" + point.snapshot() + " salvaged=" + point.isSalvaged() + " counted=" + point.isCounted());
        }
        for (final BackupCatalog.Span span : spans) {
            lines.add("range first=" + span.firstIndex() + " time=" + span.firstMs() + " last=" + span.lastIndex() + " time=" + span.lastMs());
        }
        final String text = String.join("\n", lines) + "\nend";
        if (!text.equals(file(io, dir).read())) {
            file(io, dir).write(text);
        }
    }

    private static CheckedLine file(final StorageIo io, final Path dir) {
        return new CheckedLine(io, dir, FILE_NAME, "cairn-catalog ", LENGTH_MAX);
    }

    /** Returns the last entry that is promised, or −1. */
    long lastIndex() {
        return spans.isEmpty() ? -1 : spans.get(spans.size() - 1).lastIndex();
    }

    public CatalogFile withCommittedIndex(final long index) {
        return new CatalogFile(floorIndex, index, hasSeenFork, sourceId, prunedMs, points, spans);
    }

    public CatalogFile withPrunedMs(final long timeMs) {
        return new CatalogFile(floorIndex, committedIndex, hasSeenFork, sourceId, timeMs, points, spans);
    }

    public CatalogFile withFork(final boolean isSeen, final long acceptedSourceId) {
        return new CatalogFile(floorIndex, committedIndex, isSeen, acceptedSourceId, prunedMs, points, spans);
    }

    /** Adds the newest backup. It takes the place of one with the same last entry, so that repeating a backup does not push older ones out. */
    public CatalogFile withPoint(final BackupPoint newest) {
        final Stream<BackupPoint> older = points.stream().filter(point -> point.index() < newest.index());
        return new CatalogFile(floorIndex, committedIndex, hasSeenFork, sourceId, Math.min(prunedMs, newest.takenMs()),
            Stream.concat(older, Stream.of(newest)).toList(), spans);
    }

    /** Returns the promised entries that lie in none of the given spans. */
    public List<LogGap> missingFrom(final List<BackupCatalog.Span> actual) {
        return spans.stream().flatMap(span -> LogGap.between(actual, span.firstIndex(), span.lastIndex()).stream()).toList();
    }
}
