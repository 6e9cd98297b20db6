package io.cairn.engine.machine;

import io.cairn.engine.Backup;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.fixture.HandDrivenCluster;
import io.cairn.engine.fixture.MemoryDirectory;
import io.cairn.engine.fixture.VersionedTotal;
import io.cairn.engine.pipeline.mailbox.DigestMailbox;
import org.agrona.IoUtil;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

import static io.cairn.engine.fixture.VersionedTotal.ADD;
import static io.cairn.engine.fixture.VersionedTotal.PEEK;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Members compare what a custom machine writes and replies. Each member here adds an amount of its own, which a test can change at any time. */
final class DivergenceTest {
    private static final long REPORT_MS = 5_000;

    private final long[] amounts = {1, 1, 1};
    @TempDir(factory = MemoryDirectory.class)
    private Path dir;
    private HandDrivenCluster cluster;

    @AfterEach
    void close() {
        cluster.close();
    }

    private void start(final int members) {
        cluster = new HandDrivenCluster(dir, members, members);
        for (int id = 0; id < members; id++) {
            launch(id);
        }
        cluster.lead(0);
        cluster.command(ADD);
        cluster.driveFor(REPORT_MS);
    }

    private void launch(final int id) {
        cluster.machine("total", () -> new VersionedTotal(0, version -> amounts[id])).launch(id);
    }

    /** @return the message with which the member stopped. */
    private String awaitStop(final int id) {
        assertThrows(EngineException.class, () -> cluster.driveFor(REPORT_MS));
        assertFalse(cluster.member(id).isServing());
        final String message = cluster.member(id).failure().getMessage();
        cluster.stop(id);
        return message;
    }

    @ParameterizedTest
    @CsvSource({"2, true", "2, false", "0, true"})
    @Tag("full")
    void shouldStopTheMemberThatDiffersInAWriteOrAReplyUntilItIsReplaced(final int id, final boolean isWrite) {
        start(3);
        amounts[id] = 7;
        final long index = cluster.member(0).appendedIndex() + 1;
        cluster.command(isWrite ? ADD : PEEK);
        final String message = awaitStop(id);
        assertTrue(message.startsWith("this member has diverged") && message.contains("entries " + index + " to " + (index + 1)), message);

        amounts[id] = 1;
        assertEquals(message, assertThrows(EngineException.class, () -> launch(id)).getMessage());
        assertTrue(Files.exists(cluster.directory(id).resolve("wal")));
        assertThrows(EngineException.class, () -> new Backup(dir.resolve("backup")).take(cluster.directory(id)));
        cluster.command(ADD);
        cluster.driveFor(REPORT_MS);
        assertTrue(cluster.status(1).notice().startsWith("member " + id + " has diverged"), cluster.status(1).notice());
        assertEquals(1, EngineInternals.errors(cluster.member(1)).size());

        IoUtil.delete(cluster.directory(id).toFile(), false);
        launch(id);
        cluster.driveFor(2 * REPORT_MS);
        cluster.awaitEqualStates();
        assertEquals("", cluster.status(1).notice());
    }

    @Test
    void shouldTellTheOthersEvenIfTheyAgreeBeforeItReports() {
        start(3);
        amounts[2] = 7;
        cluster.command(ADD);
        cluster.driveWithout(2, 500);
        awaitStop(2);
        assertTrue(cluster.status(1).notice().startsWith("member 2 has diverged"), cluster.status(1).notice());
    }

    @Test
    void shouldOnlyReportWithoutAMajority() {
        start(2);
        amounts[1] = 7;
        cluster.command(ADD);
        cluster.driveFor(REPORT_MS);
        for (int id = 0; id < 2; id++) {
            assertTrue(cluster.status(id).notice().contains("no majority agrees"), cluster.status(id).notice());
        }
        cluster.command(ADD);
        cluster.driveFor(REPORT_MS);
        assertEquals(1, EngineInternals.errors(cluster.member(0)).size());
    }

    @Test
    void shouldStopAMemberThatReplaysOldEntriesWithOtherResults() {
        start(3);
        cluster.kill(2, dir.resolve("image"));
        amounts[2] = 7;
        launch(2);
        assertTrue(awaitStop(2).startsWith("this member has diverged"));
    }

    @Test
    void shouldCheckTheFirstCommandsAfterARestartFromASnapshot() {
        start(3);
        cluster.takeSnapshot(2);
        cluster.stop(2);
        amounts[2] = 7;
        launch(2);
        cluster.driveFor(REPORT_MS);
        cluster.command(ADD);
        assertTrue(awaitStop(2).startsWith("this member has diverged"));
    }

    @Test
    void shouldReportNothingWhenAMajorityRestartsFromSnapshotsBetweenTwoMarks() {
        start(3);
        for (int round = 0; round < 4; round++) {
            cluster.command(ADD);
            cluster.command(ADD);
            cluster.awaitEqualStates();
            for (int id = 1; id < 3; id++) {
                cluster.takeSnapshot(id);
                cluster.stop(id);
                launch(id);
            }
            cluster.command(ADD);
        }
        cluster.driveFor(REPORT_MS);
        for (int id = 0; id < 3; id++) {
            assertEquals(List.of(), EngineInternals.errors(cluster.member(id)));
        }
    }

    @Test
    void shouldReportNothingForGapsInRepliesOrAnotherReplyRingSize() {
        start(3);
        cluster.stop(2);
        cluster.set("reply.ring.size", "256k");
        launch(2);
        for (final byte[] command : List.of(VersionedTotal.GAP, VersionedTotal.FILL)) {
            cluster.driveFor(REPORT_MS);
            cluster.query(cluster.leader(), PEEK);
            cluster.command(command);
        }
        cluster.driveFor(REPORT_MS);
        assertEquals(List.of(), EngineInternals.errors(cluster.member(0)));
    }

    @Test
    void shouldLogNothingWhileIdle() {
        start(3);
        final long index = cluster.member(0).appendedIndex();
        cluster.driveFor(REPORT_MS);
        assertEquals(index, cluster.member(0).appendedIndex());
    }

    @Test
    void shouldCoverTheMachinesTablesInTheDigestAtAMark() {
        start(2);
        amounts[1] = 7;
        cluster.command(ADD);
        final CompletableFuture<Long> mark = new CompletableFuture<>();
        EngineAccess.control(cluster.member(0)).requestDigestMark(mark::complete);
        cluster.driveUntil("the mark is applied",
            () -> mark.isDone() && Math.min(cluster.member(0).appliedIndex(), cluster.member(1).appliedIndex()) >= mark.join());
        final long[] digests = new long[2];
        for (int id = 0; id < 2; id++) {
            final CompletableFuture<DigestMailbox.Result> result = new CompletableFuture<>();
            EngineAccess.control(cluster.member(id)).digests().request(mark.join(), result::complete);
            digests[id] = result.orTimeout(1, TimeUnit.MINUTES).join().value();
            assertEquals(cluster.member(id).digest(false).value(), digests[id]);
        }
        assertNotEquals(digests[0], digests[1]);
    }
}
