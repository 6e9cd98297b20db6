package io.cairn.bench.tune;

import io.cairn.engine.config.EffectiveConfiguration;
import org.junit.jupiter.api.Test;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class TunablesTest {
    private static final TunePlan PLAN = new TunePlan(10_000, 5, TimeUnit.MILLISECONDS.toNanos(1_500), 1, 1, 1_000, 100);

    private static Map<String, List<String>> tried(final String profile, final String durability, final int cores) {
        final EffectiveConfiguration configuration =
            EffectiveConfiguration.builder().profile(profile).cores(cores).set("durability", durability).conclude();
        final Map<String, List<String>> tried = new LinkedHashMap<>();
        Tunables.select(configuration, PLAN, cores).forEach(question -> tried.put(question.key().name(), question.values()));
        return tried;
    }

    @Test
    void shouldTryEverythingWhenThereAreCoresToSpare() {
        final Map<String, List<String>> tried = tried("balanced", "group", 8);

        assertEquals(List.of("threading.mode", "idle.sequencer", "wal.force.method", "wal.segments.ahead", "state.huge.pages"),
            List.copyOf(tried.keySet()));
        assertEquals(List.of("auto", "single", "shared", "dedicated"), tried.get("threading.mode"), "auto is callers");
        assertEquals(List.of("backoff", "yield", "busy-spin"), tried.get("idle.sequencer"));
        assertEquals(List.of("auto", "msync", "fdatasync"), tried.get("wal.force.method"), "auto is pwrite there");
        assertEquals(List.of("2", "8"), tried.get("wal.segments.ahead"));
        assertEquals(List.of("true", "false"), tried.get("state.huge.pages"));
    }

    @Test
    void shouldNotTryWhatTakesAWholeCoreWhenThereAreTwo() {
        assertEquals(List.of("backoff"), tried("balanced", "group", 2).get("idle.sequencer"));
        assertEquals(List.of("backoff"), tried("low-latency", "os", 2).get("idle.sequencer"), "the profile does not spin there either");
    }

    @Test
    void shouldNotTryWhatTheDurabilityLeavesWithoutEffect() {
        final Map<String, List<String>> tried = tried("balanced", "os", 8);

        assertEquals(List.of("auto"), tried.get("wal.force.method"));
        assertEquals(List.of("auto", "shared", "dedicated"), tried.get("threading.mode"), "single is shared there, and auto is callers");
    }

    @Test
    void shouldPutLongerValuesWhenSegmentsWouldNotFill() {
        final EffectiveConfiguration configuration = EffectiveConfiguration.builder().profile("balanced").cores(8).conclude();
        final Tunable question = Tunables.select(configuration, PLAN, 8).get(3);
        final TunePlan brief = new TunePlan(1_000, 5, PLAN.durationNs(), 1, 1, 1_000, 100);

        assertTrue(15_000L * question.valueBytes() > 32 << 20, question.toString());
        assertEquals(List.of("2"), Tunables.select(configuration, brief, 8).get(3).values(), "no length would do");
    }
}
