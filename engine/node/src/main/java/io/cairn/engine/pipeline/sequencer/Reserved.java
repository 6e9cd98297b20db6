package io.cairn.engine.pipeline.sequencer;

/**
 * The account of what the logged but unapplied entries may still take: disk space, and pages of the state. It keeps running totals, and a mark that
 * moves on whenever the Applier has passed it. So an entry may count for a while after it is applied or truncated, but is never missed. Owner: the
 * Sequencer.
 */
final class Reserved {
    /** Totals since the start: of all logged entries, of those up to {@link #markIndex}, and of those known to be applied. Each covers the next. */
    private long loggedBytes;
    private long loggedPages;
    private long markBytes;
    private long markPages;
    private long appliedBytes;
    private long appliedPages;
    private long markIndex;
    /** The value of {@link #loggedBytes} after the last entry of a client. */
    private long clientBytes;
    private long entries;

    /** Read the applied index before the pages and the space in use, so that an entry may be counted in both, but never in neither. */
    void update(final long appliedIndex, final long lastIndex) {
        entries = lastIndex - appliedIndex;
        if (appliedIndex >= Math.min(markIndex, lastIndex)) {
            appliedBytes = entries <= 0 ? loggedBytes : markBytes;
            appliedPages = entries <= 0 ? loggedPages : markPages;
            markIndex = lastIndex;
            markBytes = loggedBytes;
            markPages = loggedPages;
        }
    }

    void add(final CommandNeeds needs) {
        loggedBytes += needs.costBytes;
        if (!needs.isTick()) {
            loggedPages += Math.abs((long)needs.pages);
            clientBytes = loggedBytes;
        }
    }

    long entries() {
        return entries;
    }

    long bytes() {
        return loggedBytes - appliedBytes;
    }

    long pages() {
        return loggedPages - appliedPages;
    }

    /** Returns true if waiting will lower {@link #bytes}. Ticks may never cease, so they do not count. */
    boolean hasClientEntries() {
        return appliedBytes < clientBytes;
    }
}
