package io.cairn.snapshot;

import java.util.List;

/** Thrown when cleaning or compaction finds a damaged file in a snapshot chain. */
final class DamagedChainException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final transient List<SnapshotFinding> findings;

    DamagedChainException(final List<SnapshotFinding> findings, final RuntimeException cause) {
        super("a snapshot is damaged: " + findings.get(0), cause);
        this.findings = findings;
    }

    /** Returns the names of the damaged snapshots. */
    List<String> names() {
        return findings.stream().map(SnapshotFinding::snapshot).distinct().toList();
    }

    List<SnapshotFinding> findings() {
        return findings;
    }
}
