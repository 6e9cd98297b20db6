package io.cairn.engine.pipeline.applier;

import io.cairn.engine.pipeline.link.NodeStreams;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.signal.Wakeup;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.engine.versions.RevocableVersion;
import io.cairn.engine.versions.RevocableVersions;
import io.cairn.fsm.page.PageArena;
import io.cairn.fsm.state.StateAdmission;
import io.cairn.snapshot.store.PageCache;

/**
 * Takes versions away from streams before their old pages delay or refuse a write. It takes a few at a time, and only when all that can be freed has
 * been, so that a reader loses its version only while the shortage lasts. Owner: the Applier.
 *
 * <p>Streams that seem abandoned give way early: before the {@link WriteThrottle} would pause for their memory, and when the state's limit leaves
 * less room than old pages take. One that is still read gives way only if a command would be refused, or the state's reserve is running out.
 */
final class StreamPages {
    /** The throttle begins when unevictable pages fill half of the cache. Old pages below the second share make little difference to that. */
    private static final double UNEVICTABLE_SHARE_MAX = 7.0 / 16;
    private static final double OLD_SHARE_MIN = 1.0 / 32;

    private final NodeStreams streams;
    private final RevocableVersions versions;
    private final PipelinePositions positions;
    private final NodeStorage storage;
    private final StateAdmission admission;
    /** The arena that the streams read, which is replaced when a snapshot is loaded. */
    private PageArena arena;
    /** The old pages that remained when no idle stream was left to take. Iterators and pins hold them, so taking later streams would not help. */
    private long othersBytes;

    StreamPages(final PipelinePositions positions, final NodeStorage storage, final StateAdmission admission, final Wakeup applierWakeup) {
        this.positions = positions;
        this.storage = storage;
        this.admission = admission;
        streams = positions.streams;
        versions = streams.versions;
        streams.connect(applierWakeup);
    }

    /**
     * Call it after each slice of freeing. Returns true if it has taken versions, so that there are more pages to free.
     *
     * @param isFreed true if the slice has left nothing to free.
     * @param isFrozen true while a snapshot holds old pages.
     */
    boolean giveWay(final AppliedState state, final boolean isFreed, final boolean isFrozen) {
        if (arena != state.tables.arena()) {
            // No snapshot will ever store the changed pages of a replaced state, so they would stay in the cache.
            final boolean isReplaced = arena != null;
            arena = state.tables.arena();
            return isReplaced && versions.takeIdle(Long.MAX_VALUE, RevocableVersion.Reason.REPLACED);
        }
        final boolean isWanted = streams.arePagesWanted;
        if (isWanted) {
            streams.arePagesWanted = false;
        }
        if (!isFreed || versions.isEmpty() && !streams.isFreeing) {
            return false;
        }
        final boolean isUrgent = isWanted || !isFrozen && admission.isFull(-1, 0);
        final boolean isShortOfMemory = isShortOfMemory(isFrozen);
        final boolean isShort = isUrgent || isShortOfMemory || isShortOfPages();
        if (isShort) {
            streams.isFreeing = true;
        }
        final boolean hasTaken = isShort && tryTake(state.index, isUrgent);
        if (isShortOfMemory && !hasTaken && !versions.holdsIdleBefore(state.index)) {
            othersBytes = oldBytes(isFrozen);
        }
        if (streams.isFreeing != hasTaken) {
            streams.isFreeing = hasTaken;
        }
        return hasTaken;
    }

    private boolean tryTake(final long index, final boolean isUrgent) {
        try {
            return versions.takeStalest(index) || isUrgent && versions.takeAsLastResort(index);
        } catch (final OutOfMemoryError ex) {
            // A full heap must not stop the Applier. The next slice tries again.
            return false;
        }
    }

    private boolean isShortOfPages() {
        return arena.retiredPages() > 0 && !admission.fitsBeside(arena.retiredPages(), 1, 1);
    }

    private boolean isShortOfMemory(final boolean isFrozen) {
        final PageCache cache = storage.cache();
        final long oldBytes = oldBytes(isFrozen);
        othersBytes = isFrozen ? othersBytes : Math.min(othersBytes, oldBytes);
        final boolean isFilling = cache.unevictableBytes() > UNEVICTABLE_SHARE_MAX * cache.assuredBytes();
        return isFilling && oldBytes - othersBytes > OLD_SHARE_MIN * cache.assuredBytes();
    }

    /** Returns at least how much memory the old pages of readers take. A running snapshot may hold an old copy of each page that it stores. */
    private long oldBytes(final boolean isFrozen) {
        final PageCache cache = storage.cache();
        return Math.max(0, cache.unevictableBytes() - cache.dirtyBytes() - (isFrozen ? positions.space.charges.capturedDirtyBytes : 0));
    }
}
