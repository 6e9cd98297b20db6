package io.cairn.engine.sim;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.util.SplittableRandom;

/** Each load of the scenario, whichever seeds the build simulates. */
@Tag("full")
final class SlowSnapshotScenarioTest {
    @ParameterizedTest
    @EnumSource
    void shouldServeCommandsAndEventsWhileTheMachineWritesItsFile(final SlowSnapshotScenario.Load load) {
        new SlowSnapshotScenario(new Timeline(), new SplittableRandom(1), load).check();
    }
}
