package io.cairn.snapshot.catalog;

import java.util.List;

/** Thrown when cleaning or compaction finds a damaged file in a snapshot chain. */
public final class DamagedChainException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final transient List<SnapshotFinding> findings;

    public DamagedChainException(final List<SnapshotFinding> findings, final RuntimeException cause) {
        super("a snapshot is damaged: " + findings.get(0), cause);
        this.findings = findings;
    }

    /** Returns the names of the damaged snapshots. */
    public List<String> names() {
        return findings.stream().map(SnapshotFinding::snapshot).distinct().toList();
    }

    public List<SnapshotFinding> findings() {
        return findings;
    }
}
