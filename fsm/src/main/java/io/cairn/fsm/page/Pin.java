package io.cairn.fsm.page;

import java.lang.invoke.ConstantBootstraps;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.function.IntPredicate;

/**
 * Keeps a {@link FrozenRoot} readable: while the pin is held, no page reachable from the root is modified or reused. A pin can be acquired and
 * released repeatedly without allocation. Any thread may use it, but only one at a time.
 *
 * @hidden
 */
public final class Pin implements AutoCloseable {
    private static final VarHandle HELD =
        ConstantBootstraps.fieldVarHandle(MethodHandles.lookup(), "held", VarHandle.class, Pin.class, Epochs.Epoch.class);

    private final PageArena arena;
    private final Epochs epochs;
    private volatile Epochs.Epoch held;
    private FrozenRoot root;
    private boolean isNarrowed;

    Pin(final PageArena arena, final Epochs epochs) {
        this.arena = arena;
        this.epochs = epochs;
    }

    /**
     * Releases the root that is currently held, if any, and pins the newest frozen root. Returns false, holding nothing, if there is no frozen root
     * or the arena is closed.
     */
    public boolean acquire() {
        release();
        final Epochs.Epoch epoch = epochs.pinNewest();
        held = epoch;
        if (epoch == null || arena.isClosed()) {
            release();
            return false;
        }
        root = epoch.root;
        return true;
    }

    /** Counts this pin for a state whose root is not known yet, in place of any other. */
    void hold(final Epochs.Epoch epoch) {
        final Epochs.Epoch previous = held;
        epochs.pin(epoch);
        held = epoch;
        if (previous != null) {
            epochs.unpin(previous, false);
        }
    }

    void resolve(final FrozenRoot heldRoot) {
        root = heldRoot;
    }

    /** Validates a read: returns true if the pages that the caller has loaded were still pinned. May be called from any thread. */
    boolean wasHeld() {
        VarHandle.loadLoadFence();
        return held != null;
    }

    /**
     * Returns a second, independent pin on the same root, even if a newer root exists. Any thread may call this while this pin is held.
     *
     * @throws IllegalStateException if this pin holds no root or has been narrowed.
     */
    public Pin again() {
        requireFullRoot();
        final Pin second = new Pin(arena, epochs);
        epochs.pin(held);
        second.held = held;
        second.root = root;
        return second;
    }

    /**
     * Restricts this pin to the pages that {@code isNeeded} accepts; the caller must not read any others afterwards. The writer may then modify the
     * other pages in place, unless another pin holds them.
     *
     * @param isNeeded tests a page id on the writer thread. Once it returns false for a page, it must always do so.
     * @throws IllegalStateException if this pin holds no root or has already been narrowed.
     */
    public void narrow(final IntPredicate isNeeded) {
        requireFullRoot();
        isNarrowed = held.tryNarrow(isNeeded);
    }

    private void requireFullRoot() {
        if (root == null || isNarrowed) {
            throw new IllegalStateException(root == null ? "the pin holds no root: acquire it first" : "the pin is narrowed: acquire another");
        }
    }

    /** Returns the pinned root, or null if no root is held. */
    public FrozenRoot root() {
        return root;
    }

    /** Returns true if this pin currently holds a root. */
    public boolean isHeld() {
        return root != null;
    }

    /** Releases the pinned root. Does nothing if no root is held. */
    public void release() {
        root = null;
        final Epochs.Epoch epoch = (Epochs.Epoch)HELD.getAndSet(this, (Epochs.Epoch)null);
        if (epoch != null) {
            epochs.unpin(epoch, isNarrowed);
            isNarrowed = false;
        }
        if (arena.isClosed()) {
            arena.freeIfUnpinned();
        }
    }

    PageArena arena() {
        return arena;
    }

    int[] droppedPages() {
        PageStateException.check(held.dropped != null, "the root was frozen only for readers");
        return held.dropped;
    }

    @Override
    public void close() {
        release();
    }
}
