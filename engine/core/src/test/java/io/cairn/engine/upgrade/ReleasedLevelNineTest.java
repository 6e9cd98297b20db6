package io.cairn.engine.upgrade;

import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.fixture.ReleaseLevelNineFixture;
import io.cairn.engine.fixture.ReleaseLevelNineFixture.Step;
import io.cairn.engine.fixture.ReleaseRuleFixture.Result;
import io.cairn.engine.replay.LogReplay;
import io.cairn.engine.replay.LogReplayContext;
import io.cairn.fsm.ReadView;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

import static io.cairn.engine.fixture.ReleaseFixture.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The log and the snapshot that a release wrote with {@link ReleaseLevelNineFixture} give the state that the release had after each entry. */
@Timeout(120)
final class ReleasedLevelNineTest {
    @TempDir
    private Path dir;

    static List<String> releases() {
        return ReleasedDataTest.releasesFrom("0.8.0");
    }

    /** Returns the trace of the entries that were replayed. */
    private long replayThrough(final Step step, final LogReplay replay) throws IOException {
        final Result released = Result.read(step.in(dir));
        final long trace = ReleaseLevelNineFixture.trace(replay, released.index());
        try (ReadView view = replay.readView(0)) {
            assertEquals(released, Result.of(view), step.name());
        }
        return trace;
    }

    private void replayEachEntryOf(final Step step, final LogReplay replay) throws IOException {
        assertEquals(Long.parseLong(Files.readString(step.in(dir).resolve("trace"))), replayThrough(step, replay), step.name());
    }

    @ParameterizedTest
    @MethodSource("releases")
    void shouldReplayEachEntryToTheStateThatItsReleaseHad(final String release) throws IOException {
        ReleasedDataTest.unpack(release, dir);
        try (LogReplay replay = ReleaseLevelNineFixture.replayFrom(dir, LogReplayContext.FROM_NOTHING)) {
            for (final Step step : Step.values()) {
                replayEachEntryOf(step, replay);
            }
        }
    }

    @ParameterizedTest
    @MethodSource("releases")
    void shouldContinueFromTheSnapshotToTheSameStates(final String release) throws IOException {
        ReleasedDataTest.unpack(release, dir);
        try (LogReplay replay = ReleaseLevelNineFixture.replayFrom(dir, LogReplayContext.FROM_LATEST)) {
            assertTrue(replay.index() > Result.read(Step.ENDED_NAMES.in(dir)).index());
            replayThrough(Step.LONG_VALUE, replay);
            replayEachEntryOf(Step.FORGOTTEN_NAMES, replay);
            replayEachEntryOf(Step.NO_NAME_LEFT, replay);
        }
    }

    @ParameterizedTest
    @MethodSource("releases")
    void shouldStartTheNodeWithTheRowsThatItHad(final String release) throws IOException {
        ReleasedDataTest.unpack(release, dir);
        try (StorageEngine engine = StorageEngine.launch(ReleaseLevelNineFixture.node(dir)); KeyValueStore store = engine.keyValueStore()) {
            assertEquals(Result.read(Step.NO_NAME_LEFT.in(dir)).userRows(), engine.digest(false).value());
            assertEquals(2, store.increment(bytes("counts"), 1));
        }
    }
}
