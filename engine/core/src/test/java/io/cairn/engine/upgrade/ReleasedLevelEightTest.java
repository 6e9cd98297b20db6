package io.cairn.engine.upgrade;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.fixture.HandDrivenCluster;
import io.cairn.engine.fixture.ReleaseLevelEightFixture;
import io.cairn.engine.fixture.ReleaseLevelEightFixture.Step;
import io.cairn.engine.fixture.ReleaseRuleFixture.Result;
import io.cairn.engine.replay.LogReplay;
import io.cairn.engine.replay.LogReplayContext;
import io.cairn.fsm.ReadView;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The log and the snapshot that a release wrote with {@link ReleaseLevelEightFixture} give the states that the release had, with its sessions. */
@Timeout(120)
final class ReleasedLevelEightTest {
    @TempDir
    private Path dir;

    static List<String> releases() {
        return ReleasedDataTest.releasesFrom("0.7.0");
    }

    private LogReplay replayFrom(final long start) {
        return LogReplay.open(new LogReplayContext().dataDirectory(dir.resolve("level-8/member-0")).from(start));
    }

    private void replayThrough(final Step step, final LogReplay replay) throws IOException {
        final Result released = Result.read(step.in(dir));
        while (replay.index() < released.index()) {
            assertTrue(replay.next());
        }
        try (ReadView view = replay.readView(0)) {
            assertEquals(released, Result.of(view), step.name());
        }
    }

    @ParameterizedTest
    @MethodSource("releases")
    void shouldReplayEachStepToTheStateThatItsReleaseHad(final String release) throws IOException {
        ReleasedDataTest.unpack(release, dir);
        try (LogReplay replay = replayFrom(LogReplayContext.FROM_NOTHING)) {
            for (final Step step : Step.values()) {
                replayThrough(step, replay);
            }
        }
    }

    @ParameterizedTest
    @MethodSource("releases")
    void shouldContinueFromTheSnapshotToTheSameState(final String release) throws IOException {
        ReleasedDataTest.unpack(release, dir);
        try (LogReplay replay = replayFrom(LogReplayContext.FROM_LATEST)) {
            assertTrue(replay.index() >= Result.read(Step.POSTPONED_DEADLINES.in(dir)).index());
            replayThrough(Step.AFTER_A_SNAPSHOT, replay);
        }
    }

    @ParameterizedTest
    @MethodSource("releases")
    void shouldStartTheMemberWithTheRowsThatItHad(final String release) throws IOException {
        ReleasedDataTest.unpack(release, dir);
        final Result released = Result.read(Step.AFTER_A_SNAPSHOT.in(dir));
        try (HandDrivenCluster cluster = new HandDrivenCluster(dir.resolve("level-8"), 1, 1)) {
            cluster.launch(0);
            cluster.driveUntil("the log is replayed", () -> cluster.member(0).appliedIndex() > released.index());
            try (ReadView view = EngineAccess.view(cluster.member(0))) {
                assertEquals(released.userRows(), Result.of(view).userRows());
            }
            cluster.put(10);
        }
    }
}
