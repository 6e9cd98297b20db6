package io.cairn.engine.config;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.Properties;

import static org.junit.jupiter.api.Assertions.assertEquals;

class ThreadChoiceTest {
    private static EffectiveConfiguration with(final int cores, final String mode, final String durability) {
        return EffectiveConfiguration.builder().systemProperties(new Properties()).cores(cores).set("threading.mode", mode)
            .set("durability", durability).conclude();
    }

    @ParameterizedTest
    @CsvSource({
        "1,AUTO,GROUP,false,CALLERS", "2,AUTO,GROUP,false,CALLERS", "4,AUTO,GROUP,false,CALLERS", "16,AUTO,GROUP,false,CALLERS",
        "2,AUTO,OS,false,CALLERS", "2,AUTO,INTERVAL,false,CALLERS", "2,CALLERS,GROUP,true,SINGLE", "2,AUTO,GROUP,true,SHARED",
        "16,SINGLE,GROUP,true,SINGLE", "1,DEDICATED,GROUP,false,DEDICATED", "1,INVOKER,OS,false,INVOKER"})
    void shouldFitTheThreadsToTheCoresUnlessTheyWereChosen(
        final int cores, final ThreadingMode mode, final Durability durability, final boolean isMember, final ThreadingMode expected) {
        assertEquals(expected, ThreadChoice.of(mode, durability, cores, isMember, true));
    }

    @ParameterizedTest
    @CsvSource({"4,busy-spin,SHARED", "4,yield,SHARED", "4,park,CALLERS", "2,busy-spin,CALLERS"})
    void shouldChooseThePipelineForASequencerThatSpinsOnACoreOfItsOwn(final int cores, final String idle, final ThreadingMode expected) {
        final EffectiveConfiguration configuration =
            EffectiveConfiguration.builder().systemProperties(new Properties()).cores(cores).set("idle.sequencer", idle).conclude();
        assertEquals(expected, ThreadChoice.of(configuration, false, true).mode());
    }

    @Test
    void shouldKeepAMachineThatMayCountOnItsThreadOnOneOfTheEngine() {
        assertEquals(ThreadingMode.SINGLE, ThreadChoice.of(ThreadingMode.AUTO, Durability.GROUP, 2, false, false));
        assertEquals(ThreadingMode.SHARED, ThreadChoice.of(ThreadingMode.AUTO, Durability.OS, 2, false, false));
        assertEquals(ThreadingMode.SHARED, ThreadChoice.of(ThreadingMode.AUTO, Durability.GROUP, 4, false, false));
        assertEquals(ThreadingMode.CALLERS, ThreadChoice.of(ThreadingMode.CALLERS, Durability.OS, 2, false, false));
    }

    @ParameterizedTest
    @CsvSource({
        "1,AUTO,SHARED,INVOKER", "2,AUTO,AUTO,INVOKER", "4,AUTO,AUTO,INVOKER", "16,AUTO,DEDICATED,SHARED", "2,AUTO,INVOKER,SHARED",
        "2,AUTO,DEDICATED,INVOKER", "3,AUTO,DEDICATED,INVOKER", "2,SHARED,AUTO,SHARED", "16,INVOKER,AUTO,INVOKER", "2,EXTERNAL,AUTO,EXTERNAL"})
    void shouldReceiveMessagesOnTheThreadThatWantsThemUnlessEveryAgentHasACore(
        final int cores, final DriverMode configured, final ThreadingMode mode, final DriverMode expected) {
        assertEquals(expected, ThreadChoice.driverOf(configured, mode, cores));
    }

    @Test
    void shouldSayWhatItComesToAndWhy() {
        assertEquals("default; on 2 cores: invoker", with(2, "auto", "group").setting(ConfigKeys.CLUSTER_DRIVER).origin());
        assertEquals("default; on 4 cores: invoker", with(4, "auto", "group").setting(ConfigKeys.CLUSTER_DRIVER).origin());
        assertEquals("default; on 4 cores: shared", with(4, "dedicated", "group").setting(ConfigKeys.CLUSTER_DRIVER).origin());
        assertEquals("code; on 2 cores: callers; in a cluster shared, with a state machine of one's own single",
            with(2, "auto", "group").setting(ConfigKeys.THREADING_MODE).origin());
        assertEquals("code; on 4 cores: callers; in a cluster shared, with a state machine of one's own shared",
            with(4, "auto", "group").setting(ConfigKeys.THREADING_MODE).origin());
        assertEquals("code", with(4, "single", "group").setting(ConfigKeys.THREADING_MODE).origin());
    }
}
