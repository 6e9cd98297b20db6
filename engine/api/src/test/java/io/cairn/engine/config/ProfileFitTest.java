package io.cairn.engine.config;

import io.cairn.engine.config.EffectiveConfiguration.Layer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Properties;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** What the profiles resolve to on a given number of cores, alone and below settings of the user. */
class ProfileFitTest {
    private static ConfigurationBuilder on(final int cores, final String profile) {
        return EffectiveConfiguration.builder().systemProperties(new Properties()).cores(cores).profile(profile);
    }

    private static ThreadChoice node(final EffectiveConfiguration configuration) {
        return ThreadChoice.of(configuration, false, true);
    }

    private static ThreadChoice member(final EffectiveConfiguration configuration) {
        return ThreadChoice.of(configuration, true, true);
    }

    @ParameterizedTest
    @CsvSource({
        "low-latency,1,CALLERS,backoff,SHARED,INVOKER,0", "low-latency,2,CALLERS,backoff,SHARED,INVOKER,0",
        "low-latency,3,DEDICATED,busy-spin,DEDICATED,INVOKER,2", "low-latency,4,DEDICATED,busy-spin,DEDICATED,SHARED,3",
        "low-latency,8,DEDICATED,busy-spin,DEDICATED,SHARED,3",
        "throughput,1,CALLERS,backoff,SHARED,INVOKER,0", "throughput,2,CALLERS,backoff,SHARED,INVOKER,0",
        "throughput,4,DEDICATED,yield,DEDICATED,SHARED,3", "throughput,8,DEDICATED,yield,DEDICATED,SHARED,3",
        "balanced,1,CALLERS,backoff,SHARED,INVOKER,0", "balanced,2,CALLERS,backoff,SHARED,INVOKER,0",
        "balanced,4,CALLERS,backoff,SHARED,INVOKER,0", "balanced,8,CALLERS,backoff,SHARED,INVOKER,0"})
    void shouldSpinOnlyWhereCoresAllow(
        final String profile,
        final int cores,
        final ThreadingMode nodeMode,
        final String idle,
        final ThreadingMode memberMode,
        final DriverMode driver,
        final int memberSpinning) {
        final EffectiveConfiguration configuration = on(cores, profile).conclude();
        assertEquals(nodeMode, node(configuration).mode());
        assertEquals(idle, configuration.text(ConfigKeys.IDLE_SEQUENCER));
        assertEquals(idle, configuration.text(ConfigKeys.IDLE_APPLIER));
        assertEquals(Math.min(2, memberSpinning), node(configuration).spinningThreads());
        assertEquals(memberMode, member(configuration).mode());
        assertEquals(driver, member(configuration).driver());
        assertEquals(memberSpinning, member(configuration).spinningThreads());
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 8})
    void shouldLeaveACoreForTheApplicationWhicheverModeAndDriverTheUserSets(final int cores) {
        for (final String profile : Profile.names()) {
            assertEquals(List.of(), on(cores, profile).conclude().warnings(), profile);
        }
        for (final ThreadingMode mode : ThreadingMode.values()) {
            for (final DriverMode driver : DriverMode.values()) {
                final EffectiveConfiguration configuration =
                    on(cores, "low-latency").set(ConfigKeys.THREADING_MODE, mode).set(ConfigKeys.CLUSTER_DRIVER, driver).conclude();
                assertEquals(mode, configuration.choice(ConfigKeys.THREADING_MODE, ThreadingMode.class));
                assertTrue(member(configuration).spinningThreads() < cores, mode + " " + driver);
                assertEquals(List.of(), configuration.warnings());
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"low-latency,1,os", "low-latency,2,os", "throughput,1,interval", "throughput,2,interval"})
    void shouldUseTheThreadsOfBalancedOnFewCoresAndKeepTheDurability(final String profile, final int cores, final String durability) {
        final EffectiveConfiguration fitted = on(cores, profile).conclude();
        final EffectiveConfiguration balanced = on(cores, "balanced").conclude();
        ThreadChoice.IDLE_KEYS.forEach(key -> assertEquals(balanced.text(key), fitted.text(key), key.name()));
        List.of(ConfigKeys.THREADING_MODE, ConfigKeys.WAL_PRETOUCH, ConfigKeys.WAL_SEGMENTS_AHEAD)
            .forEach(key -> assertEquals(balanced.text(key), fitted.text(key), key.name()));
        assertEquals(durability, fitted.text(ConfigKeys.DURABILITY));
        assertEquals(ThreadingMode.SHARED, ThreadChoice.of(fitted, false, false).mode(), "a custom machine stays on one thread");
    }

    @Test
    void shouldExplainWhatWasChosenAndWhy() {
        final String few = on(2, "low-latency").conclude().explain();
        assertTrue(few.contains("threads on 2 cores\n    Single node: callers, no spinning threads\n"), few);
        assertTrue(few.contains("idle.sequencer = backoff  (profile low-latency uses busy-spin from 3 cores on, but the machine has 2)"), few);
        assertTrue(few.contains("threading.mode = auto  (profile low-latency uses dedicated from 3 cores on, but the machine has 2; on 2"), few);
        final String many = on(8, "low-latency").conclude().explain();
        assertTrue(many.contains("Cluster member: dedicated, media driver shared, 3 spinning threads (sequencer, applier, driver)\n"), many);
        assertTrue(many.contains("idle.sequencer = busy-spin  (profile low-latency)"), many);
    }

    @Test
    void shouldKeepTheSequencerSpinningWhenAFileMakesItTheOnlyAgentThread(@TempDir final Path dir) throws IOException {
        final Path file = Files.writeString(dir.resolve("cairn.properties"), "profile=low-latency\nthreading.mode=shared\n");
        final EffectiveConfiguration two = on(2, null).file(file).conclude();
        assertEquals("shared, 1 spinning thread (sequencer)", node(two).toString());
        assertEquals(Layer.FILE, two.setting(ConfigKeys.THREADING_MODE).layer());
        assertEquals("shared, no spinning threads", node(on(1, null).file(file).conclude()).toString());
    }

    @Test
    void shouldGiveCoresToTheUsersSpinningThreadsFirst() {
        assertEquals("dedicated, 1 spinning thread (syncer)", node(on(3, "low-latency").set("idle.syncer", "busy-spin").conclude()).toString());
        assertEquals("dedicated, 1 spinning thread (applier)", node(on(2, "low-latency").set("idle.applier", "yield").conclude()).toString());
        assertEquals("8m", on(2, "throughput").set("wal.pretouch", "8m").conclude().text(ConfigKeys.WAL_PRETOUCH));
    }

    @Test
    void shouldObeyAndWarnWhenTheUsersSpinningThreadsTakeEveryCore() {
        final ConfigurationBuilder builder =
            on(2, "balanced").set("threading.mode", "dedicated").set("idle.sequencer", "busy-spin").set("idle.applier", "yield");
        final EffectiveConfiguration configuration = builder.conclude();
        assertEquals("dedicated, 2 spinning threads (sequencer, applier)", node(configuration).toString());
        assertEquals(List.of("2 spinning threads (idle.sequencer=busy-spin, idle.applier=yield) and the application share 2 cores, so commands " +
            "can wait for milliseconds: use backoff instead, or give the process 3 cores"), configuration.warnings());
        assertEquals(List.of(), builder.cores(3).conclude().warnings());
    }

    @Test
    void shouldCountDriverThreadsForMembersOnly() {
        final EffectiveConfiguration configuration = on(2, "balanced").set("cluster.driver", "dedicated").set("idle.driver", "yield").conclude();
        assertEquals(Optional.empty(), node(configuration).warning());
        assertTrue(configuration.warnings().get(0).startsWith("on a cluster member, 3 spinning threads (idle.driver=yield) "));
    }

    @Test
    void shouldCountTheSyncerOnlyWhenItHasAThread() {
        final ConfigurationBuilder builder = on(2, "balanced").set("idle.syncer", "busy-spin");
        assertTrue(node(builder.conclude()).syncsInline());
        assertEquals(0, node(builder.conclude()).spinningThreads());
        assertFalse(node(builder.set("syncer.thread", "true").conclude()).syncsInline());
        assertEquals(1, node(builder.conclude()).spinningThreads());
    }
}
