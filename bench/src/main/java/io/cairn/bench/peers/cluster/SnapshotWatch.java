package io.cairn.bench.peers.cluster;

import java.util.function.BooleanSupplier;

/**
 * Requests a snapshot on all members when first polled, and then detects when the last one has finished. Polled by the generator thread between duty
 * cycles.
 */
final class SnapshotWatch implements BooleanSupplier {
    private final Members members;
    private BooleanSupplier written;
    private boolean isWritten;
    private long startNs;
    private long durationNs;

    SnapshotWatch(final Members members) {
        this.members = members;
    }

    /** Returns true while any member is still writing its snapshot. Throws if a snapshot has failed. */
    @Override
    public boolean getAsBoolean() {
        if (written == null) {
            startNs = System.nanoTime();
            written = members.takeSnapshots();
        }
        if (!isWritten && written.getAsBoolean()) {
            isWritten = true;
            durationNs = System.nanoTime() - startNs;
        }
        return !isWritten;
    }

    boolean isWritten() {
        return isWritten;
    }

    /** Returns the time from the request until the last member finished its snapshot. */
    long durationNs() {
        return durationNs;
    }
}
