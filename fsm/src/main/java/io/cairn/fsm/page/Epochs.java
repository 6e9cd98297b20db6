package io.cairn.fsm.page;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.function.IntPredicate;

/**
 * The newest frozen root and the pins on it. All pins of one root share a counter, so their number has no limit.
 * <p>
 * Pinning and reclaiming meet here without a lock. Reader: (r1) read the newest root, (r2) increment its counter, (r3) read the newest root again,
 * and start over if it moved. Writer: (w1) publish a newer root, (w2) read the old root's counter, and keep its pages if that is not zero. All five
 * accesses are volatile. If r3 still finds the old root, r2 came before w1, so w2 sees the pin. A root that was replaced gets no new pin, except
 * from a pin that holds it already.
 * <p>
 * One pin of a root may be {@link Pin#narrow narrowed}. It counts as {@link #NARROWED_PIN}, so one load tells the writer that it is the only pin. It
 * gives no further pins, so a replaced root has no other reader from then on.
 */
final class Epochs {
    private static final int NARROWED_PIN = 1 << 30;
    private static final VarHandle EPOCH_PINS;
    private static final VarHandle PINS;
    private static final VarHandle RELEASE_COUNT;

    static {
        try {
            EPOCH_PINS = MethodHandles.lookup().findVarHandle(Epoch.class, "pins", int.class);
            PINS = MethodHandles.lookup().findVarHandle(Epochs.class, "pins", int.class);
            RELEASE_COUNT = MethodHandles.lookup().findVarHandle(Epochs.class, "releaseCount", long.class);
        } catch (final ReflectiveOperationException ex) {
            throw new ExceptionInInitializerError(ex);
        }
    }

    /** A frozen root with its pins. */
    static final class Epoch {
        final FrozenRoot root;
        /** The subtrees that were dropped and not yet freed at the freeze. */
        final int[] dropped;
        /** The list of retired pages that wait for this root's pins. Owner: {@link PageReclaimer}. */
        int heldHead = PageArena.NULL_PAGE;
        int heldTail = PageArena.NULL_PAGE;
        private volatile int pins;
        private volatile IntPredicate narrowedTo;

        private Epoch(final FrozenRoot root, final int[] dropped) {
            this.root = root;
            this.dropped = dropped;
        }

        boolean isPinned() {
            return pins > 0;
        }

        /** Of a root that was replaced: whether a pin may still read one of its pages. */
        boolean needs(final int pageId) {
            return pins != NARROWED_PIN || narrowedTo.test(pageId);
        }

        /** For a pin that is held. @return false if another one is narrowed already. */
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
    private volatile long releaseCount;
    private volatile Epoch newest;

    FrozenRoot newest() {
        final Epoch epoch = newest;
        return epoch == null ? null : epoch.root;
    }

    /**
     * Writer thread.
     *
     * @param root    null for none.
     * @param dropped see {@link Epoch#dropped}.
     * @return the root that was replaced, if it is pinned; else null.
     */
    Epoch publish(final FrozenRoot root, final int[] dropped) {
        final Epoch replaced = newest;
        newest = root == null ? null : new Epoch(root, dropped);
        return replaced != null && replaced.isPinned() ? replaced : null;
    }

    /** @return the newest root, pinned; null if there is none. Each further round means that a freeze happened meanwhile. */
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
        final int count = isNarrowed ? NARROWED_PIN : 1;
        if ((int)EPOCH_PINS.getAndAdd(epoch, -count) == count) {
            RELEASE_COUNT.getAndAdd(this, 1L);
        }
        PINS.getAndAdd(this, -1);
    }

    /** @return how often a root has lost its last pin. */
    long releaseCount() {
        return releaseCount;
    }

    int pinned() {
        return pins;
    }
}
