package io.cairn.engine.pipeline.mailbox;

import io.cairn.engine.pipeline.signal.Position;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Passes readers' requests for a fresh read view to the Applier. Readers share versions: the Applier freezes the state at most once per
 * {@code read.view.interval}, and only if it has applied something since the last freeze.
 */
public final class ViewMailbox {
    private final AtomicLong tickets = new AtomicLong();
    private final Position servedTicket = new Position(0);

    /** Requests a version at least as new as this call, and returns a ticket for it. Any thread may call this. */
    public long request() {
        return tickets.incrementAndGet();
    }

    /** Returns true once the version for this ticket can be pinned. Any thread may call this. */
    public boolean isServed(final long ticket) {
        return servedTicket.get() >= ticket;
    }

    /** Returns the highest unserved ticket, or 0 if there is none. Called by the Applier. */
    public long dueTicket() {
        final long ticket = tickets.get();
        return ticket > servedTicket.getPlain() ? ticket : 0;
    }

    /** Marks all tickets up to this one as served. Called by the Applier. */
    public void serve(final long ticket) {
        servedTicket.set(ticket);
    }
}
