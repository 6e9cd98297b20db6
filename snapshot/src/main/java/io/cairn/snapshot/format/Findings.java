package io.cairn.snapshot.format;

import io.cairn.snapshot.parity.Repair;
import io.cairn.snapshot.parity.RepairingFile;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Collects the defects found in one snapshot. Only the first 1,000 are kept, so that a zeroed file cannot fill the heap with reports. */
public final class Findings {
    private static final int COUNT_MAX = 1_000;
    private final String snapshot;
    private final List<Finding> findings = new ArrayList<>();
    private final Consumer<Repair> onRepair;
    private long total;

    /** Creates findings for which all damage counts, even if parity could repair it. */
    public Findings(final String snapshot) {
        this(snapshot, null);
    }

    /** Creates findings for which only damage beyond the parity counts. The rest goes to {@code onRepair}, on any thread. */
    public Findings(final String snapshot, final Consumer<Repair> onRepair) {
        this.snapshot = snapshot;
        this.onRepair = onRepair;
    }

    /** Returns what a reader needs to repair a file of the snapshot, or null if it must not. */
    public RepairingFile.Origin origin(final StorageIo io, final Path dir, final String file) {
        return onRepair == null ? null : new RepairingFile.Origin(io, dir, snapshot, file, onRepair);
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
