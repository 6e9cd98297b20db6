package io.cairn.fsm.page;

import java.lang.invoke.ConstantBootstraps;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.function.IntPredicate;

/**
 * Tracks the newest frozen root and the pins on frozen roots. All pins of a root share one counter, so there is no fixed limit on readers.
 *
 * <p>Pinning and page reclamation synchronize without a lock. A reader (r1) reads the newest root, (r2) increments its counter, and (r3) reads the
 * newest root again, retrying if it has changed. The writer (w1) publishes a newer root, then (w2) reads the old root's counter and keeps its pages
 * unless the counter is zero. All five accesses are volatile. If r3 still sees the old root, then r2 preceded w1, so w2 sees the pin. A replaced root
 * can gain a new pin only by duplicating an existing one.
 *
 * <p>One pin per root may be {@linkplain Pin#narrow narrowed} to a subset of the pages. It adds {@link #NARROWED_PIN} to the counter, so that a
 * single load tells the writer whether it is the only pin. A narrowed pin cannot be duplicated, so once it is the only pin of a replaced root, no
 * other reader can appear.
 */
final class Epochs {
    private static final int NARROWED_PIN = 1 << 30;
    private static final VarHandle EPOCH_PINS =
        ConstantBootstraps.fieldVarHandle(MethodHandles.lookup(), "pins", VarHandle.class, Epoch.class, int.class);
    private static final VarHandle PINS =
        ConstantBootstraps.fieldVarHandle(MethodHandles.lookup(), "pins", VarHandle.class, Epochs.class, int.class);
    private static final VarHandle IS_REPORTED =
        ConstantBootstraps.fieldVarHandle(MethodHandles.lookup(), "isReported", VarHandle.class, Epoch.class, boolean.class);
    private static final VarHandle RELEASED =
        ConstantBootstraps.fieldVarHandle(MethodHandles.lookup(), "released", VarHandle.class, Epochs.class, Epoch.class);

    /** A frozen root and its pin count. */
    static final class Epoch {
        /** Null for a state that readers pinned through {@link CurrentRoot}. Their pins know the root. */
        final FrozenRoot root;
        /** The root pages of subtrees that had been dropped, but not yet freed, when this root was frozen; null if they were not listed. */
        final int[] dropped;
        /** The head of the list of retired pages that wait for this root to be unpinned. Accessed only by {@link PageReclaimer}. */
        int deferredHead = PageArena.NULL_PAGE;
        int deferredTail = PageArena.NULL_PAGE;
        /** The epoch that was frozen, and the pinned roots before and after it. Accessed only by {@link PageReclaimer}. */
        long number;
        Epoch older;
        Epoch newer;
        /** The next root in the list that {@link #takeReleased} has returned. */
        Epoch nextReleased;
        /** True once the writer waits for the last pin to go, and once it has been told of that. */
        private volatile boolean isWatched;
        private volatile boolean isReported;
        private volatile int pins;
        private volatile IntPredicate narrowedTo;

        Epoch(final FrozenRoot root, final int[] dropped) {
            this.root = root;
            this.dropped = dropped;
        }

        boolean isPinned() {
            return pins > 0;
        }

        /** Returns true if a pin on this root may still read the page. Valid only after a newer root has replaced this one. */
        boolean mayReadPage(final int pageId) {
            return pins != NARROWED_PIN || narrowedTo.test(pageId);
        }

        /** Narrows a pin that the caller holds on this root. Returns false if another pin on this root is already narrowed. */
        synchronized boolean tryNarrow(final IntPredicate isNeeded) {
            if (pins >= NARROWED_PIN) {
                return false;
            }
            narrowedTo = isNeeded;
            EPOCH_PINS.getAndAdd(this, NARROWED_PIN - 1);
            return true;
        }
    }

    private volatile int pins;
    /** A stack of the watched roots that have lost their last pin, so that the writer need not look at the others. */
    private volatile Epoch released;
    private volatile Epoch newest;

    FrozenRoot newest() {
        final Epoch epoch = newest;
        return epoch == null ? null : epoch.root;
    }

    /** Returns true if there is a newest root, and subtrees may have been dropped but not yet freed when it was frozen. */
    boolean hasNewestDroppedPages() {
        final Epoch epoch = newest;
        return epoch != null && (epoch.dropped == null || epoch.dropped.length > 0);
    }

    /**
     * Replaces the newest root. Writer thread only.
     *
     * @param root the new root, or null to leave no root available for pinning.
     * @param dropped the value for {@link Epoch#dropped}.
     * @return the replaced root if it is pinned, and otherwise null.
     */
    Epoch publish(final FrozenRoot root, final int[] dropped) {
        final Epoch replaced = newest;
        newest = root == null ? null : new Epoch(root, dropped);
        return replaced != null && replaced.isPinned() ? replaced : null;
    }

    /** Pins and returns the newest root, or returns null if there is none. Retries only if the writer replaces the root concurrently. */
    Epoch pinNewest() {
        for (Epoch epoch = newest; epoch != null; epoch = newest) {
            pin(epoch);
            if (epoch == newest) {
                return epoch;
            }
            unpin(epoch, false);
        }
        return null;
    }

    void pin(final Epoch epoch) {
        PINS.getAndAdd(this, 1);
        EPOCH_PINS.getAndAdd(epoch, 1);
    }

    void unpin(final Epoch epoch, final boolean isNarrowed) {
        EPOCH_PINS.getAndAdd(epoch, isNarrowed ? -NARROWED_PIN : -1);
        reportIfReleased(epoch);
        PINS.getAndAdd(this, -1);
    }

    /**
     * Has {@link #takeReleased} return a root, which readers can no longer pin, once it has no pins. The writer sets the flag and then reads the
     * count, whereas a reader changes the count and then reads the flag. So at least one of them reports the root.
     */
    void watch(final Epoch epoch) {
        epoch.isWatched = true;
        reportIfReleased(epoch);
    }

    /**
     * The count must be read after the flag. A count of zero from before means nothing, because (1) a reader releases the only pin, (2) another
     * pins the root, (3) the writer watches it, and only then (4) the first reader sees the flag.
     */
    void reportIfReleased(final Epoch epoch) {
        if (epoch.isWatched && !epoch.isPinned() && IS_REPORTED.compareAndSet(epoch, false, true)) {
            do {
                epoch.nextReleased = released;
            } while (!RELEASED.compareAndSet(this, epoch.nextReleased, epoch));
        }
    }

    /** Returns the first of the roots that were released since the last call, or null. Writer thread only. */
    Epoch takeReleased() {
        return released == null ? null : (Epoch)RELEASED.getAndSet(this, (Epoch)null);
    }

    int pinned() {
        return pins;
    }
}
