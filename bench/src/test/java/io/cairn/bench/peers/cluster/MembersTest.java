package io.cairn.bench.peers.cluster;

import io.cairn.bench.load.KeyChooser;
import io.cairn.bench.load.LoadOperation;
import io.cairn.bench.load.LoadSession;
import io.cairn.bench.load.OperationMix;
import io.cairn.bench.load.PhaseOutcome;
import org.agrona.CloseHelper;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

@Timeout(120)
@Tag("full")
class MembersTest {
    private static final int KEYS = 100;
    private static final int IN_FLIGHT = 8;
    private static final int PUTS = 500;
    private static final int RATE = 1_000;
    private static final long PATIENCE_NS = TimeUnit.SECONDS.toNanos(60);

    @TempDir
    Path directory;

    @Tag("soak")
    @Test
    void shouldAnswerAndWriteSnapshotsWithAeronCluster() {
        check(settings -> new AeronMembers(settings, false));
    }

    @Tag("soak")
    @Test
    void shouldAnswerAndWriteSnapshotsWithJRaft() {
        check(JRaftMembers::new);
    }

    /** The signals stop all members at once, as a collection does, for longer than Cairn's default election timeout. */
    @Test
    void shouldCountAPauseOfTheSharedJvmAsLatency() throws IOException {
        try (Members members = new CairnMembers(new MemberSettings(directory, true, KEYS, 16, 100, IN_FLIGHT), false)) {
            final LoadSession session = new LoadSession(members.target(), IN_FLIGHT);
            session.putAll(KEYS, IN_FLIGHT, PATIENCE_NS).requireSuccess("before the pauses");
            final Process pauses = new ProcessBuilder("sh", "-c", "cat; for i in 1 2 3; do kill -STOP $0; sleep 0.7; kill -CONT $0; sleep 0.5; done",
                Long.toString(ProcessHandle.current().pid())).start();
            final KeyChooser keys = KeyChooser.draw(KeyChooser.Distribution.UNIFORM, KEYS, 1);

            final PhaseOutcome outcome = session.openLoopWhile(OperationMix.only(LoadOperation.PUT), keys, RATE, PATIENCE_NS, () -> {
                // The script begins at the end of its input.
                CloseHelper.close(pauses.getOutputStream());
                return pauses.isAlive();
            });

            assertEquals(0, outcome.failed(), members.lastFailure());
            assertTrue(outcome.histogram(LoadOperation.PUT).getMaxValue() > TimeUnit.MILLISECONDS.toNanos(300), "no put waited for a pause");
        }
    }

    @Tag("soak")
    @Test
    void shouldAnswerAndWriteSnapshotsWithAeronClusterAsThreeProcesses() {
        final long before = ProcessHandle.current().children().count();
        check(settings -> {
            final Members members = new AeronMembers(settings, true);
            assertEquals(before + 3, ProcessHandle.current().children().count());
            return members;
        });
        assertEquals(before, ProcessHandle.current().children().count());
    }

    private void check(final Function<MemberSettings, Members> launcher) {
        try (Members members = launcher.apply(new MemberSettings(directory, true, KEYS, 16, 100, IN_FLIGHT))) {
            final LoadSession session = new LoadSession(members.target(), IN_FLIGHT);
            final OperationMix puts = OperationMix.only(LoadOperation.PUT);
            final KeyChooser keys = KeyChooser.draw(KeyChooser.Distribution.UNIFORM, KEYS, 1);
            final long startNs = System.nanoTime();
            PhaseOutcome outcome = session.closedLoop(puts, keys, IN_FLIGHT, PATIENCE_NS, PUTS);
            // Another leader within the first moments leaves the outcome of some commands unknown.
            while (outcome.failed() > 0 && System.nanoTime() - startNs < PATIENCE_NS) {
                outcome = session.closedLoop(puts, keys, IN_FLIGHT, PATIENCE_NS, PUTS);
            }
            assertEquals(PUTS, outcome.histogram(LoadOperation.PUT).getTotalCount(), members.lastFailure());

            final SnapshotWatch watch = new SnapshotWatch(members);
            session.openLoopWhile(puts, keys, RATE, PATIENCE_NS, watch);
            assertTrue(watch.isWritten(), "no snapshot");
        }
    }
}
