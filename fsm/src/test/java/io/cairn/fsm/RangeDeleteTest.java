package io.cairn.fsm;

import io.cairn.fsm.page.PageFormat;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;

import static io.cairn.fsm.KeyValueCommands.NO_EXPIRY;
import static java.nio.ByteOrder.BIG_ENDIAN;
import static java.nio.ByteOrder.LITTLE_ENDIAN;
import static org.junit.jupiter.api.Assertions.assertEquals;

/** Ranges so large that their keys are counted without a walk, while some of them have expired and are not evicted yet. */
@Tag("full")
final class RangeDeleteTest {
    private static final int KEYS = 40_000;

    private final KeyValueCommands commands = new KeyValueCommands();
    private final UnsafeBuffer command = MachineFixture.buffer(1_024);
    private final UnsafeBuffer keys = new UnsafeBuffer(new byte[2 * Integer.BYTES]);
    private final Reply reply = new Reply().wrap(MachineFixture.buffer(1_024), 0, 1_024);

    @ParameterizedTest
    @CsvSource({"1, 4", "1, 2000", "2, 4", "2, 2000"})
    void shouldCountTheKeysThatHaveNotExpired(final int pageFormat, final int keysPerExpiry) {
        final SplittableRandom random = new SplittableRandom(keysPerExpiry);
        for (int round = 0; round < 12; round++) {
            try (MachineFixture fixture = new MachineFixture(1_024, 1 << 14)) {
                if (pageFormat == 1) {
                    PageFormat.restrictToVersion1(fixture.arena());
                }
                // In half of the rounds the keys that expire are at the beginning only.
                final TreeMap<Integer, Boolean> isLive = fill(fixture, random, keysPerExpiry, round % 2 == 0 ? KEYS : 3_000);
                final int from = random.nextInt(2_000);
                final int to = KEYS - random.nextInt(2_000);
                final int keysMax = round % 3 == 0 ? 0 : round % 3 == 1 ? 5_000 + random.nextInt(20_000) : Integer.MAX_VALUE;
                long expected = 0;
                boolean hasMore = false;
                for (final Iterator<Boolean> each = isLive.subMap(from, to).values().iterator(); each.hasNext() && !hasMore; ) {
                    if (each.next()) {
                        hasMore = keysMax > 0 && expected == keysMax;
                        if (!hasMore) {
                            expected++;
                            each.remove();
                        }
                    }
                }

                keys.putInt(0, from, BIG_ENDIAN);
                keys.putInt(4, to, BIG_ENDIAN);
                final int limit = keysMax == 0 ? Integer.MAX_VALUE : keysMax;
                fixture.apply(command, 0, commands.encodeDeleteRange(command, 0, 0, keys, 0, 4, keys, 4, 4, limit), reply);

                assertEquals(expected, reply.buffer().getLong(0, LITTLE_ENDIAN), "round " + round);
                assertEquals(hasMore ? 1 : 0, reply.buffer().getByte(Long.BYTES), "round " + round);
                assertEquals(isLive.entrySet().stream().filter(Map.Entry::getValue).map(Map.Entry::getKey).toList(), liveKeys(fixture));
            }
        }
    }

    @Test
    void shouldDeleteExactlyTheRangesOfABatchWhetherTheyTouchOverlapOrAreInverted() {
        final SplittableRandom random = new SplittableRandom(1);
        final TreeSet<Integer> model = new TreeSet<>();
        try (MachineFixture fixture = new MachineFixture(1_024, 1 << 10)) {
            for (int round = 0; round < 3_000; round++) {
                final KeyValueBatch batch = new KeyValueBatch().begin(command, 0);
                int last = 20;
                for (int i = 0; i < 20; i++) {
                    final boolean isPut = i < 15 || random.nextInt(8) == 0;
                    final int from = isPut ? random.nextInt(15, 45) : last + random.nextInt(-2, 3);
                    final int to = from + random.nextInt(-2, 6);
                    keys.putInt(0, from, BIG_ENDIAN);
                    keys.putInt(4, to, BIG_ENDIAN);
                    if (isPut) {
                        batch.put(0, keys, 0, 4, keys, 0, 4, NO_EXPIRY);
                        model.add(from);
                    } else {
                        final boolean hasStart = random.nextInt(12) > 0;
                        final boolean hasEnd = random.nextInt(12) > 0;
                        batch.deleteRange(0, keys, 0, hasStart ? 4 : 0, keys, 4, hasEnd ? 4 : 0);
                        model.removeIf(key -> (!hasStart || key >= from) && (!hasEnd || key < to));
                        last = to;
                    }
                }
                assertEquals(ApplyStatus.OK, fixture.apply(command, 0, batch.length(), reply));
                assertEquals(List.copyOf(model), liveKeys(fixture), "round " + round);
            }
        }
    }

    /** Members of older releases do, and a single range removes only 128 rows of the expiry index. */
    @Test
    void shouldApplyEachRangeOfABatchAloneWhileKeysExpire() {
        try (MachineFixture fixture = new MachineFixture(1_024, 1 << 10)) {
            for (int key = 0; key < 200; key++) {
                keys.putInt(0, key, BIG_ENDIAN);
                fixture.apply(command, 0, commands.encodePut(command, 0, 0, keys, 0, 4, keys, 0, 4, 1_000), reply);
            }
            keys.putInt(0, 100, BIG_ENDIAN);
            keys.putInt(4, 200, BIG_ENDIAN);
            final KeyValueBatch batch = new KeyValueBatch().begin(command, 0);
            fixture.apply(command, 0, batch.deleteRange(0, keys, 0, 0, keys, 0, 4).deleteRange(0, keys, 0, 4, keys, 4, 4).length(), reply);
            assertEquals(0, fixture.tables().table(KeyValueStateMachine.EXPIRIES_TABLE_NAME).size());
        }
    }

    private TreeMap<Integer, Boolean> fill(final MachineFixture fixture, final SplittableRandom random, final int keysPerExpiry, final int dueBelow) {
        final TreeMap<Integer, Boolean> isLive = new TreeMap<>();
        for (int key = 0; key < KEYS; key++) {
            final boolean isDue = key < dueBelow && random.nextInt(8) == 0 && (keysPerExpiry < 8 || key > 8_000);
            final long ttlMs = isDue ? 1_000_000 : random.nextInt(keysPerExpiry) == 0 ? 9_000_000 : 0;
            keys.putInt(0, key, BIG_ENDIAN);
            fixture.apply(command, 0, commands.encodePut(command, 0, 0, keys, 0, 4, keys, 0, 4, ttlMs == 0 ? NO_EXPIRY : ttlMs), reply);
            isLive.put(key, !isDue);
        }
        fixture.advance(2_000_000);
        return isLive;
    }

    private static List<Integer> liveKeys(final MachineFixture fixture) {
        final List<Integer> found = new ArrayList<>();
        fixture.freeze();
        try (ReadView view = fixture.views().open()) {
            final ScanCursor cursor = view.scan(0, new ScanRange());
            while (cursor.next()) {
                found.add(cursor.key().getInt(0, BIG_ENDIAN));
            }
        }
        return found;
    }
}
