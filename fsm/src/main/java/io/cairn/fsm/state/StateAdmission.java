package io.cairn.fsm.state;

import io.cairn.fsm.page.PageArena;

import java.lang.invoke.ConstantBootstraps;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.function.LongUnaryOperator;

/**
 * Admission control for the size of the state. Applying a logged command must never run out of pages, so commands are rejected before they are
 * logged. A command's {@link io.cairn.fsm.StateMachine#pagesBound} is reserved from then until it is applied. The caller keeps that account, and asks
 * {@link #fitsBeside}. Each counter has a single writer.
 *
 * <p>A command that only deletes data (its bound is negative) still copies some pages. It may use half of the headroom, so that a full state can be
 * emptied.
 *
 * <p>The arena may have a reserve beyond the admission limit. The log can contain more data than this node would have admitted, if the leader had
 * more memory or a machine exceeded its bound. Such entries are applied using the reserve, and only later commands are rejected. Half of the reserve
 * may also hold a command's copy-on-write pages, which are reclaimed once no snapshot or view needs the originals. Only the command's
 * {@link io.cairn.fsm.StateMachine#pagesGrowth growth} must fit under the admission limit.
 */
public final class StateAdmission {
    private static final VarHandle TIMER_PAGES =
        ConstantBootstraps.fieldVarHandle(MethodHandles.lookup(), "timerPages", VarHandle.class, StateAdmission.class, long.class);

    /** The admission limit in pages, which may change, and the headroom for a given limit. */
    private final LongSupplier limitPages;
    private final LongUnaryOperator headroomOf;
    private final long pagesMax;
    private volatile PageArena arena;
    /** The number of pages set aside for expiry to allocate. Written by the Applier. */
    private long timerPages;
    /** The number of ticks needed to clear the expiry backlog. Written by the Applier. */
    private volatile int ticksDue;

    /**
     * Creates admission control for an arena that has no reserve.
     *
     * @param headroomPages pages kept free for expiry, sessions and copy-on-write of tree paths after a freeze.
     */
    public StateAdmission(final PageArena arena, final long headroomPages) {
        this(arena, headroomPages, 0);
    }

    /**
     * Creates admission control for an arena that is larger than the admission limit.
     *
     * @param headroomPages pages kept free for expiry, sessions and copy-on-write of tree paths after a freeze.
     * @param reservePages the number of pages by which the arena exceeds the admission limit.
     */
    public StateAdmission(final PageArena arena, final long headroomPages, final long reservePages) {
        this(arena, () -> arena.pagesMax() - reservePages, limit -> headroomPages);
    }

    private StateAdmission(final PageArena arena, final LongSupplier limitPages, final LongUnaryOperator headroomOf) {
        this.arena = arena;
        this.limitPages = limitPages;
        this.headroomOf = headroomOf;
        pagesMax = arena.pagesMax();
    }

    /** Creates admission control for a limit that may change, with the {@linkplain #headroomFor recommended headroom}. */
    public static StateAdmission limitedBy(final PageArena arena, final IntSupplier limitPages) {
        return new StateAdmission(arena, limitPages::getAsInt, limit -> headroomFor((int)limit));
    }

    /** Switches to the arena of a replacement state, which must have the same page limit. Called by the Applier. */
    public void arena(final PageArena other) {
        arena = other;
    }

    /** Returns the recommended headroom for an arena of {@code pagesMax} pages: a sixteenth of it, but at least 16 pages. */
    public static long headroomFor(final int pagesMax) {
        return Math.max(16, pagesMax / 16);
    }

    /** Returns the number of pages that are kept free as headroom. */
    public long headroomPages() {
        return headroomOf.applyAsLong(limitPages.getAsLong());
    }

    /**
     * Returns true if a command fits beside the pages that unapplied entries may still take. If not, {@link #isFull} decides between waiting and
     * rejecting the command.
     *
     * @param pagesBound the command's {@link io.cairn.fsm.StateMachine#pagesBound}, which is negative if it only deletes data.
     */
    public boolean fitsBeside(final long reservedPages, final int pagesBound, final int pagesGrowth) {
        return fits(arena.availablePages() - reservedPages, pagesBound, pagesGrowth);
    }

    /**
     * Returns true if a command would not fit even without the outstanding reservations, and so must be rejected with
     * {@link io.cairn.fsm.ApplyStatus#STATE_FULL}. Reservations are generous upper bounds, and most of their pages become available again once the
     * commands are applied. A command that is blocked only by reservations should therefore wait. Sequencer thread only.
     */
    public boolean isFull(final int pagesBound) {
        return isFull(pagesBound, pagesBound);
    }

    /** Like {@link #isFull(int)}, for a command whose {@link io.cairn.fsm.StateMachine#pagesGrowth growth} is less than its page bound. */
    public boolean isFull(final int pagesBound, final int pagesGrowth) {
        return !fits(arena.availablePages(), pagesBound, pagesGrowth);
    }

    /**
     * Returns true if a command may fit once all old page versions and dropped pages are freed. May be called from any thread, but the answer may be
     * slightly stale.
     */
    public boolean mayFitWithoutOldVersions(final int pagesBound, final int pagesGrowth) {
        return arena.hasDroppedPages() || fits((long)arena.pagesMax() - arena.livePages(), pagesBound, pagesGrowth);
    }

    /** Returns true if the state may grow by this many pages in ticks, which may use what is set aside for them. Sequencer thread only. */
    public boolean hasRoomForTicks(final long pages) {
        final long limit = limitPages.getAsLong();
        return arena.availablePages() - pages >= pagesMax - limit + headroomOf.applyAsLong(limit);
    }

    private boolean fits(final long room, final int pagesBound, final int pagesGrowth) {
        final long limit = limitPages.getAsLong();
        final long reservePages = pagesMax - limit;
        final long headroomPages = headroomOf.applyAsLong(limit);
        if (pagesBound < 0) {
            // If the state has grown past the admission limit, deletes may use the reserve, so that the state can shrink again.
            final boolean isBeyond = arena.availablePages() < reservePages + headroomPages / 4;
            final boolean mayUseReserve = reservePages > 0 && (pagesGrowth == 0 || isBeyond);
            return room + pagesBound >= (mayUseReserve ? reservePages / 2 : reservePages + headroomPages / 2);
        }
        final long kept = headroomPages + (long) TIMER_PAGES.getAcquire(this);
        return room - pagesBound >= reservePages / 2 + kept && room - Math.max(0, pagesGrowth) >= reservePages + kept;
    }

    /** Sets aside the machine's {@link io.cairn.fsm.StateMachine#timerPagesBound} pages for expiry. The Applier calls this after applying entries. */
    public void timerPages(final long pages) {
        if (pages != timerPages) {
            TIMER_PAGES.setRelease(this, pages);
        }
    }

    /** Publishes the machine's expiry backlog, {@link io.cairn.fsm.StateMachine#ticksDue}. The Applier calls this after applying entries. */
    public void ticksDue(final int ticks) {
        if (ticks != ticksDue) {
            ticksDue = ticks;
        }
    }

    /** Returns the number of ticks needed to evict everything that has already expired, which would free pages. May be called from any thread. */
    public int ticksDue() {
        return ticksDue;
    }
}
