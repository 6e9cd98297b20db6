package io.cairn.fsm.page;

import org.agrona.UnsafeApi;

import java.lang.invoke.VarHandle;

/**
 * Lets any thread pin the current state without the writer's help. The state is frozen only if such a pin is still held when the next change
 * begins, so a version that is closed before then costs the writer nothing.
 *
 * <pre>
 *   writer                                              reader
 *   w1  isChanging = true                               r1  pin the offer, installing one if there is none
 *   w2  remove the offer                                r2  start over unless it is still the offer
 *   w3  if it is pinned: freeze, and copy the state     r3  if it is frozen, take its state
 *   w4  change pages                                    r4  otherwise, if not isChanging, copy the state
 *   w5  store the state; isChanging = false (release)   r5  accept the copy if it is still the offer
 * </pre>
 *
 * <p>All accesses to the flag, the offer and its pins are volatile. After r2, the next w2 finds the offer and w3 sees the pin, so the pages are
 * frozen before any of them changes. If r4 sees no change under way, the next w1 comes later, and so freezes the very state that r4 copies. Only a w5
 * after that could overwrite the state, which r5 detects. A reader that meets a change waits for that change alone: the next one freezes its result
 * for the reader, however soon it follows. The writer never waits, and allocates nothing.
 *
 * <p>Owned by the writer thread, except for the methods that state otherwise.
 *
 * @hidden
 */
public final class CurrentRoot {
    private static final long IS_CHANGING = UnsafeApi.objectFieldOffset(CurrentRoot.class, "isChanging");
    private static final long OFFER = UnsafeApi.objectFieldOffset(CurrentRoot.class, "offer");

    private final PageArena arena;
    /** The state after the last change. Readers may copy it while {@link #isChanging} is false. */
    private final State published = new State();
    /** True from the first write of a change until its end, and until the first state is published. */
    private volatile boolean isChanging = true;
    /** Counts the pins of the current state. Readers install it, and only the writer removes it. */
    private volatile Offer offer;

    private static final class State {
        private long epoch;
        private int catalogRoot;
        private int pageCount;
        private int livePages;
        private long index;
        private long timeMs;
        private Object attachment;

        void set(final State other) {
            epoch = other.epoch;
            catalogRoot = other.catalogRoot;
            pageCount = other.pageCount;
            livePages = other.livePages;
            index = other.index;
            timeMs = other.timeMs;
            attachment = other.attachment;
        }
    }

    private static final class Offer {
        private final Epochs.Epoch pins = new Epochs.Epoch(null, null);
        /** Valid once {@link #isFrozen} is true. */
        private final State state = new State();
        private volatile boolean isFrozen;
    }

    /** One reader's claim on a state that is at least as new as the call that made the claim. Only one thread may use it at a time. */
    public final class Claim {
        private final Pin pin = new Pin(arena, arena.epochs());
        private final State state = new State();
        private final Offer claimed;

        private Claim() {
            Offer seen = currentOffer();
            for (pin.hold(seen.pins); seen != offer; pin.hold(seen.pins)) {
                seen = currentOffer();
            }
            claimed = seen;
        }

        /** Returns true once the pin holds a state, and false during a change or after the arena is closed. */
        public boolean tryResolve() {
            if (arena.isClosed() || !tryCopyState()) {
                return false;
            }
            pin.resolve(new FrozenRoot(state.epoch, state.catalogRoot, state.pageCount, state.livePages));
            return true;
        }

        private boolean tryCopyState() {
            if (claimed.isFrozen) {
                state.set(claimed.state);
                return true;
            }
            if (isChanging) {
                return false;
            }
            state.set(published);
            VarHandle.loadLoadFence();
            return claimed == offer;
        }

        /** Returns the pin, which the caller must release whether or not the claim is resolved. */
        public Pin pin() {
            return pin;
        }

        /** Returns what {@link #endChange} was given for the resolved state, as do the two methods below. */
        public long index() {
            return state.index;
        }

        public long timeMs() {
            return state.timeMs;
        }

        public Object attachment() {
            return state.attachment;
        }
    }

    CurrentRoot(final PageArena arena) {
        this.arena = arena;
    }

    /** Claims the current state. May be called from any thread. */
    public Claim claim() {
        return new Claim();
    }

    private Offer currentOffer() {
        Offer seen = offer;
        while (seen == null) {
            UnsafeApi.compareAndSetReference(this, OFFER, null, new Offer());
            seen = offer;
        }
        return seen;
    }

    /** Must precede every write to a page that the current state can reach. Does nothing if a change is already under way. */
    public void beginChange() {
        if (!isChanging) {
            isChanging = true;
            final Offer taken = offer;
            if (taken != null) {
                offer = null;
                freezeIfPinned(taken);
            }
        }
    }

    private void freezeIfPinned(final Offer taken) {
        if (taken.pins.isPinned()) {
            arena.freezeFor(taken.pins);
            taken.state.set(published);
            taken.isFrozen = true;
        }
    }

    /** Lets readers pin the result of the change. They also get the other arguments, which mean nothing here. */
    void endChange(final int catalogRoot, final long index, final long timeMs, final Object attachment) {
        beginChange();
        published.epoch = arena.epoch();
        published.catalogRoot = catalogRoot;
        published.pageCount = arena.pageCount();
        published.livePages = arena.livePages();
        published.index = index;
        published.timeMs = timeMs;
        if (published.attachment != attachment) {
            published.attachment = attachment;
        }
        UnsafeApi.putBooleanRelease(this, IS_CHANGING, false);
    }

    /** Returns true if a reader waits for the end of a change. */
    public boolean isAwaited() {
        final Offer seen = offer;
        return seen != null && isChanging && seen.pins.isPinned();
    }
}
