package io.cairn.wal;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** Describes what recovery found and did when a log was opened. It does not change after the open. */
public final class RecoveryReport {
    private final List<WalFinding> findings = new ArrayList<>();
    private final List<WalFinding> warnings = new ArrayList<>();
    /** Like all fields here, written only while the log is being opened. The accessors give their meanings. */
    private boolean formatted;
    private boolean unclean;
    private boolean hasRebooted;
    private boolean acknowledgedBeforeSync;
    private long firstIndex;
    private long lastIndex;
    private long floor;
    private long tornIndex = -1;
    private long undecidedIndex = -1;
    private boolean endLost;
    private int segmentCount;
    private int scannedCount;
    private long durationNs;

    RecoveryReport() {
        // Recovery fills in the fields.
    }

    /** Returns true if the directory held no log and was formatted by this open. */
    public boolean isFormatted() {
        return formatted;
    }

    /** Returns true if the log was not closed cleanly. */
    public boolean isUnclean() {
        return unclean;
    }

    /** Returns true if the log was not closed cleanly and the machine has rebooted since. Entries that were not fsynced may then be gone. */
    public boolean isUncleanOtherBoot() {
        return unclean && hasRebooted;
    }

    /**
     * Returns true if acknowledged entries may have been lost: the log acknowledged entries before their fsync, it was not closed cleanly, and the
     * machine has rebooted since. The directory then has a new incarnation.
     */
    public boolean mayHaveForgotten() {
        return unclean && hasRebooted && acknowledgedBeforeSync;
    }

    /** Returns the first index after recovery. If the log is empty, that is {@link #lastIndex()} + 1. */
    public long firstIndex() {
        return firstIndex;
    }

    /** Returns the last index after recovery. All entries up to it are durable. */
    public long lastIndex() {
        return lastIndex;
    }

    /** Returns the durable index that recovery found: the highest index known to have been fsynced before this open. */
    public long floor() {
        return floor;
    }

    /** Returns the index of the first torn entry, or -1 if there was none. A torn entry was never fsynced, and recovery has zeroed it. */
    public long tornIndex() {
        return tornIndex;
    }

    /**
     * Returns the index of the first undecided entry, or -1 if there was none. Such an entry is not intact, and its fsync had started, so it may or
     * may not have been acknowledged. Recovery saves its bytes in a separate file.
     */
    public long undecidedIndex() {
        return undecidedIndex;
    }

    /**
     * Returns true if this or an earlier recovery found that acknowledged entries may be missing at the end of the log. The member then neither votes
     * nor campaigns until it has caught up with a leader.
     */
    public boolean isEndLost() {
        return endLost;
    }

    /** Returns the number of segments in the log. */
    public int segmentCount() {
        return segmentCount;
    }

    /** Returns the number of segments that had no valid footer and were scanned in full. */
    public int scannedCount() {
        return scannedCount;
    }

    /** Returns how long it took to open the log, in nanoseconds. */
    public long durationNs() {
        return durationNs;
    }

    /** Returns the problems that did not prevent the log from opening, in the order in which they were found. */
    public List<WalFinding> findings() {
        return Collections.unmodifiableList(findings);
    }

    /** Returns the findings that a single node warns of: new damage that a snapshot covers, and entries that may have been acknowledged and lost. */
    public List<WalFinding> warnings() {
        return Collections.unmodifiableList(warnings);
    }

    void formatted(final boolean isFormatted) {
        formatted = isFormatted;
    }

    void recordShutdown(final boolean isUnclean, final boolean isOtherBoot, final boolean wasUnforced) {
        unclean = isUnclean;
        hasRebooted = isOtherBoot;
        acknowledgedBeforeSync = wasUnforced;
    }

    void recordRange(final long first, final long last, final long knownDurableIndex, final boolean isEndLost) {
        endLost = isEndLost;
        firstIndex = first;
        lastIndex = last;
        floor = knownDurableIndex;
    }

    /** Narrows the range to the entries of a {@link LogStore}, whose log may still hold deleted ones. */
    void recordRange(final long first, final long last) {
        recordRange(first, last, Math.min(floor, last), endLost);
    }

    void recordTorn(final long index) {
        tornIndex = index;
    }

    void recordUndecided(final long index) {
        undecidedIndex = index;
    }

    void recordSegmentCounts(final int count, final int scanned) {
        segmentCount = count;
        scannedCount = scanned;
    }

    void durationNs(final long duration) {
        durationNs = duration;
    }

    void addFinding(final WalFinding finding) {
        findings.add(finding);
    }

    void addFinding(final WalFinding finding, final boolean isWarning) {
        findings.add(finding);
        if (isWarning) {
            warnings.add(finding);
        }
    }

    /** Adds to the last warning what recovery has done about it. */
    void amendLastWarning(final String outcome) {
        final WalFinding last = warnings.remove(warnings.size() - 1);
        findings.remove(last);
        addFinding(new WalFinding(last.file(), last.offset(), last.index(), last.reason() + "; " + outcome), true);
    }

    @Override
    public String toString() {
        return "entries " + firstIndex + " to " + lastIndex + " in " + segmentCount + " segments (" + scannedCount +
            " scanned), durable index " + floor +
            (unclean ? ", not closed cleanly" : "") +
            (tornIndex < 0 ? "" : ", torn from index " + tornIndex) +
            (undecidedIndex < 0 ? "" : ", undecided from index " + undecidedIndex) +
            (endLost ? ", its end lost" : "") +
            (findings.isEmpty() ? "" : ", findings " + findings);
    }
}
