package io.cairn.fsm.page;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.function.IntPredicate;

/**
 * Holds a {@link FrozenRoot}: while held, no page below it is changed or reused. Reusable: acquire and release as often as you like,
 * without allocation. A pin is used by one thread at a time, any thread.
 */
public final class Pin implements AutoCloseable {
    private static final VarHandle HELD;

    static {
        try {
            HELD = MethodHandles.lookup().findVarHandle(Pin.class, "held", Epochs.Epoch.class);
        } catch (final ReflectiveOperationException ex) {
            throw new ExceptionInInitializerError(ex);
        }
    }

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
     * Hold the newest frozen root; what was held before is let go.
     *
     * @return false when there is none, or the arena is closed; nothing is held then.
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

    /**
     * Hold the same root a second time, whatever has become the newest. Any thread, while this pin is held.
     *
     * @return a pin of its own.
     * @throws IllegalStateException when nothing is held, or the pin is narrowed.
     */
    public Pin again() {
        requireWholeRoot();
        final Pin second = new Pin(arena, epochs);
        epochs.pin(held);
        second.held = held;
        second.root = root;
        return second;
    }

    /**
     * Promises to read only some pages of the root from now on. The writer may change the others in place, unless another pin holds them.
     *
     * @param isNeeded called by the writer thread with a page id. Once false for a page, it must stay so.
     * @throws IllegalStateException when nothing is held, or the pin is narrowed already.
     */
    public void narrow(final IntPredicate isNeeded) {
        requireWholeRoot();
        isNarrowed = held.tryNarrow(isNeeded);
    }

    private void requireWholeRoot() {
        if (root == null || isNarrowed) {
            throw new IllegalStateException(root == null ? "the pin holds no root: acquire it first" : "the pin is narrowed: acquire another");
        }
    }

    /**
     * @return the root held, or null.
     */
    public FrozenRoot root() {
        return root;
    }

    /**
     * @return true while a root is held.
     */
    public boolean isHeld() {
        return root != null;
    }

    /**
     * Let go; harmless when nothing is held.
     */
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

    int[] dropped() {
        return held.dropped;
    }

    @Override
    public void close() {
        release();
    }
}
