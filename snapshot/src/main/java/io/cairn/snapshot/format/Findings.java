package io.cairn.snapshot.format;

import java.util.ArrayList;
import java.util.List;

/** Collects the defects found in one snapshot. Only the first 1,000 are kept, so that a zeroed file cannot fill the heap with reports. */
public final class Findings {
    private static final int COUNT_MAX = 1_000;
    private final String snapshot;
    private final List<Finding> findings = new ArrayList<>();
    private long total;

    public Findings(final String snapshot) {
        this.snapshot = snapshot;
    }

    public String snapshot() {
        return snapshot;
    }

    public synchronized void add(final String file, final long offset, final int page, final String message) {
        total++;
        if (findings.size() < COUNT_MAX) {
            findings.add(new Finding(file, offset, page, message));
        }
    }

    /**
     * Records a checksum mismatch. The reported offset is that of the corrupt byte if one flipped bit explains it, otherwise the start of the block.
     */
    public void addChecksum(final String file, final long offset, final int page, final int length, final int computed, final int stated) {
        final int flipped = BitFlip.offset(length, computed, stated);
        add(file, flipped < 0 ? offset : offset + flipped, page, "checksum of " + length + " bytes at " + offset + " is " +
            Checksums.hex(computed) + ", expected " + Checksums.hex(stated) + (flipped < 0 ? "" : " (one flipped bit explains it)"));
    }

    public synchronized boolean isEmpty() {
        return total == 0;
    }

    public synchronized long total() {
        return total;
    }

    /** Returns the retained findings in the order in which they were found. */
    public synchronized List<Finding> list() {
        return List.copyOf(findings);
    }
}
