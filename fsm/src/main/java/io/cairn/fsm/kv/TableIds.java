package io.cairn.fsm.kv;

import io.cairn.fsm.LogEntry;
import io.cairn.fsm.rules.ReplayRules;

/**
 * Chooses the id of a new user table. Commands name a table only by its id, so an id that strays from another store, or from before a rebuild, should
 * not be that of some other table here. Consecutive ids would nearly always be. So ids still only grow, but by a step that the table's name decides.
 *
 * <p>A stray id then matches a table of another name about once in a million times, as long as a store has created only some hundred tables. The
 * steps shrink as ids are used up. After about 28,000 tables ids are consecutive again, and 2^29 of them are left.
 */
final class TableIds {
    /** Above the consecutive ids that a store is likely to have issued. */
    private static final int SPREAD_FIRST = 1 << 24;
    private static final int SPREAD_END = 3 << 29;
    private static final int STEP_SHARE = 1_024;
    private static final long GOLDEN_GAMMA = 0x9E37_79B9_7F4A_7C15L;

    private TableIds() {
    }

    /** Returns the id for the table that an entry creates. It is at least {@code lowestUnused}. */
    static int choose(final String name, final int lowestUnused, final LogEntry entry) {
        final int from = Math.max(lowestUnused, SPREAD_FIRST);
        final int steps = (SPREAD_END - from) / STEP_SHARE;
        if (!ReplayRules.derivesTableIdsFromNames(entry.featureLevel()) || steps <= 0) {
            return lowestUnused;
        }
        long hash = lowestUnused * GOLDEN_GAMMA;
        for (int i = 0; i < name.length(); i++) {
            hash = (hash ^ hash >>> Integer.SIZE ^ name.charAt(i)) * GOLDEN_GAMMA;
        }
        return from + (int)((hash >>> Integer.SIZE) % steps);
    }
}
