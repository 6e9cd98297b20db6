package io.cairn.snapshot.store;

import io.cairn.snapshot.SnapshotManifest;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Lets any thread keep the newest snapshot, and the log after it, from being deleted. Unlike a {@link SnapshotLease}, a hold does not wait for the
 * Snapshotter. No method does I/O, and nothing is stored, so a crash ends all holds. Thread-safe.
 *
 * <p>The Snapshotter publishes a new chain here before it asks what is held. So a hold either gets the new chain, which is not deleted, or is seen.
 *
 * @hidden
 */
public final class SnapshotHolds {
    private final List<SnapshotHold> holds = new ArrayList<>();
    /** Oldest first. */
    private List<SnapshotManifest> newestChain = List.of();
    private volatile long indexMin = Long.MAX_VALUE;
    private volatile long outdatedEndCount;

    SnapshotHolds() {
    }

    /** Holds the newest snapshot and the log after it, or the whole log if there is no snapshot. The caller must close the result. */
    public synchronized SnapshotHold holdNewest() {
        final SnapshotHold hold = new SnapshotHold(this, newestChain);
        holds.add(hold);
        indexMin = Math.min(indexMin, hold.index());
        return hold;
    }

    /** Ends the holds that keep anything that the newest snapshot does not need. */
    public synchronized void revokeOutdated() {
        holds.stream().filter(this::isOutdated).toList().forEach(SnapshotHold::revoke);
    }

    synchronized void end(final SnapshotHold hold) {
        if (holds.remove(hold)) {
            indexMin = holds.stream().mapToLong(SnapshotHold::index).min().orElse(Long.MAX_VALUE);
            outdatedEndCount += isOutdated(hold) ? 1 : 0;
        }
    }

    synchronized void onNewest(final List<SnapshotManifest> topFirst) {
        final List<SnapshotManifest> chain = new ArrayList<>(topFirst);
        Collections.reverse(chain);
        if (!chain.equals(newestChain)) {
            newestChain = List.copyOf(chain);
        }
    }

    synchronized List<String> names() {
        return holds.stream().flatMap(hold -> hold.chain().stream()).map(SnapshotManifest::name).toList();
    }

    /** Returns true if {@link #revokeOutdated} would end a hold. */
    public synchronized boolean hasOutdated() {
        return !holds.isEmpty() && holds.stream().anyMatch(this::isOutdated);
    }

    private boolean isOutdated(final SnapshotHold hold) {
        return hold.chain() != newestChain;
    }

    /** Returns the lowest index after which the log is held, or {@code Long.MAX_VALUE}. */
    long indexMin() {
        return indexMin;
    }

    /** Counts the ends of holds after which there may be something to delete. */
    long outdatedEndCount() {
        return outdatedEndCount;
    }
}
