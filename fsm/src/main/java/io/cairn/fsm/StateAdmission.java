package io.cairn.fsm;

import io.cairn.fsm.page.PageArena;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;

/**
 * Refuses commands while there is still room to apply every command that was admitted before, because running out of pages must never be the result
 * of applying one. The admitting thread reserves a command's {@link StateMachine#pagesBound} before it is logged; the Applier releases it afterwards.
 * One writer per counter.
 * <p>
 * Order: the Applier takes pages from the arena first and releases the reservation afterwards; here the releases are read first and the available
 * pages afterwards. So a page is at worst counted twice, as taken and as reserved, and never not at all.
 * <p>
 * A command that only frees pages (its bound is negative) still copies some; it may use half of the headroom, so that a full state can be emptied.
 * <p>
 * The arena may be larger than what is admitted to it, by a reserve: a log may hold more than this node would have admitted, since another one with
 * more memory led, or a machine took more pages than it had said. That is applied all the same, and only what comes after is refused. Half of the
 * reserve also takes the copies of a command, which come back once no snapshot or view needs the originals: only the command's
 * {@link StateMachine#pagesGrowth growth} must fit into what is admitted.
 */
public final class StateAdmission {
    private static final VarHandle RELEASED;
    private static final VarHandle TIMER_PAGES;

    static {
        try {
            RELEASED = MethodHandles.lookup().findVarHandle(StateAdmission.class, "released", long.class);
            TIMER_PAGES = MethodHandles.lookup().findVarHandle(StateAdmission.class, "timerPages", long.class);
        } catch (final ReflectiveOperationException e) {
            throw new ExceptionInInitializerError(e);
        }
    }

    private final long headroomPages;
    private final long reservePages;
    private volatile PageArena arena;
    /** Sum of all reservations. Admitting thread. */
    private long reserved;
    /** Sum of all releases. Applier. */
    private long released;
    /** What the passing of time may take. Applier. */
    private long timerPages;
    /** Backlog of expiry. Applier. */
    private volatile int ticksDue;

    /**
     * Over an arena.
     *
     * @param arena         whose pages are handed out.
     * @param headroomPages never handed out: for what apply does besides commands (expiry, sessions) and for path copies after a freeze.
     */
    public StateAdmission(final PageArena arena, final long headroomPages) {
        this(arena, headroomPages, 0);
    }

    /**
     * Over an arena that is larger than what is admitted to it.
     *
     * @param arena         whose pages are handed out.
     * @param headroomPages never handed out: for what apply does besides commands (expiry, sessions) and for path copies after a freeze.
     * @param reservePages  of the arena, beyond what is admitted.
     */
    public StateAdmission(final PageArena arena, final long headroomPages, final long reservePages) {
        this.arena = arena;
        this.headroomPages = headroomPages;
        this.reservePages = reservePages;
    }

    /**
     * Another state takes the place of the one before. Applier; what was reserved and not released is given back by {@link #cancel}.
     *
     * @param other whose pages are handed out from now on, of the same bound.
     */
    public void arena(final PageArena other) {
        arena = other;
    }

    /**
     * A headroom that suits an arena: a sixteenth of it.
     *
     * @param pagesMax bound on the arena's pages.
     * @return pages.
     */
    public static long headroomFor(final int pagesMax) {
        return Math.max(16, pagesMax / 16);
    }

    /** @return pages that are never handed out. */
    public long headroomPages() {
        return headroomPages;
    }

    /**
     * Reserves pages for a command. Admitting thread.
     *
     * @param pagesBound of the command; negative: it only frees.
     * @return false, and nothing reserved, when there is no room now: {@link #isFull} says whether there will be.
     */
    public boolean tryReserve(final int pagesBound) {
        return tryReserve(pagesBound, pagesBound);
    }

    /**
     * Reserves pages for a command that adds less to the state than it may take. Admitting thread.
     *
     * @param pagesBound  of the command; negative: it only frees.
     * @param pagesGrowth of the command.
     * @return false, and nothing reserved, when there is no room now.
     */
    public boolean tryReserve(final int pagesBound, final int pagesGrowth) {
        final long releasedSoFar = (long) RELEASED.getAcquire(this);
        if (!fits(arena.availablePages() - (reserved - releasedSoFar), pagesBound, pagesGrowth)) {
            return false;
        }
        reserved += Math.abs((long) pagesBound);
        return true;
    }

    /**
     * Whether a command has no room even if nothing that was admitted before it took any more. What is reserved is a bound that hardly any command
     * comes near, and most of it comes back when they are applied: for that a command waits, and only a full state refuses it. Admitting thread.
     *
     * @param pagesBound of the command.
     * @return true when it is to be refused with {@link ApplyStatus#STATE_FULL}.
     */
    public boolean isFull(final int pagesBound) {
        return isFull(pagesBound, pagesBound);
    }

    /**
     * As {@link #isFull(int)}, for a command that adds less to the state than it may take.
     *
     * @param pagesBound  of the command.
     * @param pagesGrowth of the command.
     * @return true when it is to be refused with {@link ApplyStatus#STATE_FULL}.
     */
    public boolean isFull(final int pagesBound, final int pagesGrowth) {
        return !fits(arena.availablePages(), pagesBound, pagesGrowth);
    }

    /** @return true while the pages of a removed range or table are being freed, so that room may come by itself. Any thread. */
    public boolean isFreeing() {
        return arena.hasDroppedPages();
    }

    private boolean fits(final long room, final int pagesBound, final int pagesGrowth) {
        if (pagesBound < 0) {
            // Where the state has grown beyond what is admitted, it must be possible to make it smaller.
            final boolean isBeyond = arena.availablePages() < reservePages + headroomPages / 4;
            final boolean mayUseReserve = reservePages > 0 && (pagesGrowth == 0 || isBeyond);
            return room + pagesBound >= (mayUseReserve ? reservePages / 2 : reservePages + headroomPages / 2);
        }
        final long kept = headroomPages + (long) TIMER_PAGES.getAcquire(this);
        return room - pagesBound >= reservePages / 2 + kept && room - Math.max(0, pagesGrowth) >= reservePages + kept;
    }

    /**
     * Gives a reservation back after the command was applied. Applier.
     *
     * @param pagesBound as reserved.
     */
    public void release(final int pagesBound) {
        RELEASED.setRelease(this, released + Math.abs((long) pagesBound));
    }

    /**
     * Keeps pages back for what expires by itself. Applier, after it applied entries.
     *
     * @param pages {@link StateMachine#timerPagesBound}.
     */
    public void timerPages(final long pages) {
        if (pages != timerPages) {
            TIMER_PAGES.setRelease(this, pages);
        }
    }

    /**
     * Publishes the backlog of expiry. Applier, after it applied entries.
     *
     * @param ticks {@link StateMachine#ticksDue}.
     */
    public void ticksDue(final int ticks) {
        if (ticks != ticksDue) {
            ticksDue = ticks;
        }
    }

    /** @return ticks that would free pages by expiring what is already due. Any thread. */
    public int ticksDue() {
        return ticksDue;
    }

    /** Everything that was admitted is applied, so nothing is reserved. Admitting thread, once it has seen that. */
    public void settle() {
        reserved = (long) RELEASED.getAcquire(this);
    }

    /**
     * Gives a reservation back whose command did not reach the log. Admitting thread.
     *
     * @param pagesBound as reserved.
     */
    public void cancel(final int pagesBound) {
        reserved -= Math.abs((long) pagesBound);
    }
}
