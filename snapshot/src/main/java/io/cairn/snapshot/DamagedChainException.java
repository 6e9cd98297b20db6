package io.cairn.snapshot;

import java.util.List;

/** Work on the files of a chain has met damage. */
final class DamagedChainException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final transient List<SnapshotFinding> findings;

    DamagedChainException(final List<SnapshotFinding> findings, final RuntimeException cause) {
        super("a snapshot is damaged: " + findings.get(0), cause);
        this.findings = findings;
    }

    /** Of the damaged snapshots. */
    List<String> names() {
        return findings.stream().map(SnapshotFinding::snapshot).distinct().toList();
    }

    List<SnapshotFinding> findings() {
        return findings;
    }
}
