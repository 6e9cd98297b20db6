package io.cairn.snapshot.cache;

/**
 * The layout of an entry of {@link CachedPages}.
 *
 * <pre>
 *   in a frame   address | state | referenced     CLEAN     a snapshot file holds these bytes: may be evicted
 *                                                 DIRTY     live, and in no snapshot
 *                                                 RETAINED  retired, in no snapshot, and still readable through a frozen root
 *                                                 IDLE      free; the frame waits for the next use of the id, and may be evicted
 *                        | retired                only frozen roots can read it
 *                        | written                not clean yet, but unchanged since a snapshot took its bytes
 *   spilled      SPILLED | slot | checksum        in the {@link SpillFile}; DIRTY or RETAINED, with its flags, but never referenced
 *   absent       negative: sequence | VOID        on disk, or without content
 *                                   | TRIED       evicted at the end of its {@link Probation}
 * </pre>
 */
final class PageEntry {
    static final long REFERENCED = 1;
    static final long CLEAN = 0;
    static final long DIRTY = 2;
    static final long RETAINED = 4;
    static final long IDLE = 6;
    static final long STATE = 6;
    static final long RETIRED = 8;
    static final long WRITTEN = 16;
    static final long ADDRESS = ~31L;
    static final long VOID = 2;
    static final long TRIED = 4;
    static final int SEQUENCE_SHIFT = 3;
    static final int SLOTS_MAX = 1 << 25;

    private static final long SPILLED = 1L << 62;
    private static final int CHECKSUM_SHIFT = 5;
    private static final int SLOT_SHIFT = CHECKSUM_SHIFT + Integer.SIZE;

    private PageEntry() {
    }

    static boolean isOnDisk(final long entry) {
        return entry < 0 && (entry & VOID) == 0;
    }

    static boolean isSpilled(final long entry) {
        return entry >= SPILLED;
    }

    static boolean hasFrame(final long entry) {
        return entry > 0 && entry < SPILLED;
    }

    /** Returns true if the state in these flags is one of a page that no snapshot holds. */
    static boolean isUnsaved(final long flags) {
        return (flags & STATE) == DIRTY || (flags & STATE) == RETAINED;
    }

    static boolean isSpillable(final long entry) {
        return hasFrame(entry) && isUnsaved(entry);
    }

    static long spilled(final long entry, final int slot, final int checksum) {
        return SPILLED | (long)slot << SLOT_SHIFT | Integer.toUnsignedLong(checksum) << CHECKSUM_SHIFT | entry & ~(ADDRESS | REFERENCED);
    }

    static int slot(final long entry) {
        return (int)(entry >>> SLOT_SHIFT) & SLOTS_MAX - 1;
    }

    static int checksum(final long entry) {
        return (int)(entry >>> CHECKSUM_SHIFT);
    }
}
