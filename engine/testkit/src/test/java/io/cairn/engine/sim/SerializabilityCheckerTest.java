package io.cairn.engine.sim;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class SerializabilityCheckerTest {
    private static final int HISTORIES = 2_000;
    private static final int KEYS = 3;

    private static Observation during(final long start, final long end) {
        return new Observation("call", start).endingAt(end);
    }

    private static String check(final Observation... history) {
        return SerializabilityChecker.check(List.of(history));
    }

    @Test
    void shouldRejectEachAnomaly() {
        assertNotNull(check(during(1, 2).read(0, 7)), "dirty read");
        assertNotNull(check(during(1, 2).write(0, 7), during(3, 4).read(0, 0)), "stale read");
        assertNotNull(check(during(1, 3).read(0, 0).write(0, 7), during(2, 4).read(0, 0).write(0, 8)), "lost update");
        assertNotNull(check(during(1, 3).read(0, 0).write(1, 7), during(2, 4).read(1, 0).write(0, 8)), "write skew");
        assertNotNull(check(during(1, 3).write(0, 7).write(1, 8), during(2, 4).read(0, 7).read(1, 0)), "half a commit");
        assertNotNull(check(during(1, 2).write(0, 7).read(0, 0)), "own write missed");
        assertNotNull(check(during(1, Observation.UNKNOWN).write(0, 7), during(2, 3).read(0, 7), during(4, 5).read(0, 0)), "read, then lost");
        assertNull(check(during(1, Observation.UNKNOWN).write(0, 7), during(2, 3).read(0, 0), during(4, 5).read(0, 7)), "a late effect");
    }

    @Test
    @Tag("full")
    void shouldAgreeWithTryingEveryOrder() {
        int accepted = 0;
        for (int seed = 0; seed < HISTORIES; seed++) {
            final List<Observation> history = draw(new SplittableRandom(seed));
            final boolean hasOrder = hasOrder(history, Map.of());
            assertEquals(hasOrder, SerializabilityChecker.check(history) == null, history::toString);
            accepted += hasOrder ? 1 : 0;
        }
        assertTrue(accepted > HISTORIES / 10 && accepted < HISTORIES * 9 / 10, accepted + " histories have an order");
    }

    /** Runs transactions one after another, but lets some reads see an older state. */
    private static List<Observation> draw(final SplittableRandom random) {
        final List<Observation> history = new ArrayList<>();
        final List<Map<Integer, Long>> states = new ArrayList<>(List.of(Map.of()));
        for (int i = 0; i < 7; i++) {
            final Observation one = during(i - random.nextInt(3), random.nextInt(5) == 0 ? Observation.UNKNOWN : i + random.nextInt(3));
            for (int key = 0; key < KEYS; key++) {
                if (random.nextBoolean()) {
                    one.read(key, states.get(random.nextInt(3) == 0 ? random.nextInt(i + 1) : i).getOrDefault(key, Observation.ABSENT));
                }
                if (random.nextInt(3) == 0) {
                    one.write(key, random.nextInt(3) == 0 ? Observation.ABSENT : 1 + i * KEYS + key);
                }
            }
            history.add(one);
            states.add(after(states.get(i), one));
        }
        return history;
    }

    private static Map<Integer, Long> after(final Map<Integer, Long> state, final Observation one) {
        final Map<Integer, Long> next = new HashMap<>(state);
        next.putAll(one.writes);
        return next;
    }

    private static boolean hasOrder(final List<Observation> rest, final Map<Integer, Long> state) {
        return rest.stream().allMatch(one -> one.end == Observation.UNKNOWN) || rest.stream()
            .filter(next -> rest.stream().noneMatch(other -> other.end < next.start))
            .filter(next -> next.reads.keySet().stream().allMatch(key -> next.reads.get(key).equals(state.getOrDefault(key, Observation.ABSENT))))
            .anyMatch(next -> hasOrder(rest.stream().filter(other -> other != next).toList(), after(state, next)));
    }
}
