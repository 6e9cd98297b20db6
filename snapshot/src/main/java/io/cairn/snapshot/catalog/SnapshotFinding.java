package io.cairn.snapshot.catalog;

import io.cairn.snapshot.chain.SnapshotChain;
import io.cairn.snapshot.format.Findings;

import java.util.List;

/**
 * One defect found in a snapshot.
 *
 * @param snapshot the name of the snapshot's directory.
 * @param file the path within that directory, or empty if the defect concerns the directory itself.
 * @param offset the byte offset of the damage: exact if a single flipped bit explains it, otherwise the start of the damaged block.
 * @param page the id of the damaged page, or -1.
 * @param message a description of the defect.
 */
public record SnapshotFinding(String snapshot, String file, long offset, int page, String message) {
    /** Converts the findings of one snapshot. */
    public static List<SnapshotFinding> of(final Findings findings) {
        return findings.list().stream()
            .map(one -> new SnapshotFinding(findings.snapshot(), one.file(), one.offset(), one.page(), one.message()))
            .toList();
    }

    /** Converts the findings of a whole chain, newest snapshot first. */
    public static List<SnapshotFinding> of(final SnapshotChain chain) {
        return chain.findings().stream().flatMap(one -> of(one).stream()).toList();
    }

    @Override
    public String toString() {
        return snapshot + (file.isEmpty() ? "" : '/' + file + " offset=" + offset) + (page < 0 ? "" : " page=" + page) + ": " + message;
    }
}
