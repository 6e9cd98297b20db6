package io.cairn.fsm.kv;

import io.cairn.fsm.LogEntry;
import io.cairn.fsm.rules.FeatureLevel;
import org.junit.jupiter.api.Test;

import java.util.HashMap;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class TableIdsTest {
    private static final int FIRST_ID = 4;

    private final LogEntry entry = new LogEntry().rules(FeatureLevel.CHECKED_WRITES, 0);

    /** Logs hold the ids that these rules gave, so they can never change. */
    @Test
    void shouldChooseTheIdsThatOldLogsRelyOn() {
        assertEquals(FIRST_ID, TableIds.choose("orders", FIRST_ID, new LogEntry().rules(FeatureLevel.CHECKED_WRITES - 1, 0)));
        assertEquals(17_875_937, TableIds.choose("orders", FIRST_ID, entry));
    }

    @Test
    void shouldGiveAnIdToOneNameWhenTablesAreCreatedInAnyRotation() {
        final Map<Integer, String> names = new HashMap<>();
        for (int first = 0; first < 20; first++) {
            int unused = FIRST_ID;
            for (int i = 0; i < 20; i++) {
                final String name = "table" + (first + i) % 20;
                final int id = TableIds.choose(name, unused, entry);
                assertEquals(name, names.computeIfAbsent(id, any -> name));
                unused = id + 1;
            }
        }
    }

    @Test
    void shouldNeverReuseAnIdAndLeaveHalfABillionWhenOneTableIsCreatedAgainAndAgain() {
        int unused = FIRST_ID;
        for (int i = 0; i < 100_000; i++) {
            final int id = TableIds.choose("scratch", unused, entry);
            assertTrue(id >= unused);
            unused = id + 1;
        }
        assertTrue(Integer.MAX_VALUE - unused > 500_000_000);
        assertEquals(Integer.MAX_VALUE - 1, TableIds.choose("last", Integer.MAX_VALUE - 1, entry));
    }

    @Test
    void shouldGiveOtherIdsWhenTwoCopiesOfAStoreGoOnWithOtherTables() {
        final int unused = TableIds.choose("shared", FIRST_ID, entry) + 1;
        assertNotEquals(TableIds.choose("left", unused, entry), TableIds.choose("right", unused, entry));
    }
}
