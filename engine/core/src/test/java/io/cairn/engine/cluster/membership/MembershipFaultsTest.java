package io.cairn.engine.cluster.membership;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.fixture.HandDrivenCluster;
import io.cairn.engine.fixture.MemoryDirectory;
import io.cairn.engine.pipeline.replication.PendingChange;
import io.cairn.engine.raft.MemberCondition;
import io.cairn.engine.raft.Membership;
import io.cairn.engine.raft.Proposal;
import org.agrona.IoUtil;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Membership changes that meet lost and reverted disks, pauses and other changes. */
@Tag("full")
final class MembershipFaultsTest {
    private static final int SPARE = 3;
    private static final int COPY = 4;

    @TempDir(factory = MemoryDirectory.class)
    Path dir;

    private HandDrivenCluster cluster;
    private String answer;

    @AfterEach
    void close() {
        cluster.close();
    }

    private void found(final int voters) {
        cluster = new HandDrivenCluster(dir, voters, 5);
        for (int id = 0; id < voters; id++) {
            cluster.launch(id);
        }
        cluster.lead(0);
        cluster.driveFor(1_500);
        cluster.put(5);
        cluster.awaitEqualStates();
    }

    private Membership membership() {
        return cluster.status(cluster.leader()).configuration().membership();
    }

    private int force(final int action, final int id) {
        final int[] verdict = {Integer.MIN_VALUE};
        final PendingChange.Edit edit = new PendingChange.Edit(action, id, action == MemberChange.ADD ? "127.0.0.1:" + (20_000 + 10 * id) : "");
        EngineAccess.control(cluster.member(cluster.leader())).changeMembership(new PendingChange(List.of(edit), true, (text, code) -> {
            answer = text;
            verdict[0] = code;
        }));
        cluster.driveUntil("an answer", () -> verdict[0] != Integer.MIN_VALUE);
        cluster.driveFor(100);
        return verdict[0];
    }

    private void revert(final int id) {
        cluster.stop(id);
        cluster.copyDirectory(id, COPY);
        cluster.launch(id);
        cluster.lead(0);
        cluster.put(5);
        cluster.awaitEqualStates();
        cluster.stop(id);
        IoUtil.delete(cluster.directory(id).toFile(), false);
        cluster.copyDirectory(COPY, id);
        cluster.launch(id);
    }

    private void awaitVoters(final long voters) {
        cluster.driveUntil("the voters are " + Membership.text(voters), () -> membership().voters() == voters);
        cluster.awaitSettled();
        cluster.put(1);
        cluster.awaitEqualStates();
    }

    @Test
    void shouldKeepAReadmissionWhenAnotherLeaderAbandonsTheChangeAfterARestart() {
        found(3);
        assertEquals(Proposal.ACCEPTED, force(MemberChange.ADD, SPARE));
        cluster.stop(2);
        IoUtil.delete(cluster.directory(2).toFile(), false);
        cluster.launch(2);
        cluster.driveUntil("member 2 is demoted", () -> membership().isLearner(2));
        cluster.mute(2, true);
        cluster.put(5);
        cluster.takeSnapshot(1);
        cluster.stop(1);
        cluster.launch(1);
        cluster.lead(1);

        assertEquals(Proposal.ACCEPTED, force(MemberChange.ABANDON, 0));
        assertEquals(0b111, membership().target());
        assertNotEquals(MemberCondition.READY, EngineAccess.control(cluster.member(2)).condition());
        cluster.mute(2, false);
        awaitVoters(0b111);
        assertEquals(0b111, membership().members());
    }

    @Test
    void shouldRefuseAChangeWhileAnotherIsStaged() {
        found(3);
        assertEquals(Proposal.ACCEPTED, force(MemberChange.ADD, SPARE));
        final Membership staged = membership();

        assertEquals(PendingChange.REFUSED, force(MemberChange.REMOVE, 2));
        assertTrue(answer.contains("cairn cluster abandon"), answer);
        assertEquals(PendingChange.REFUSED, force(MemberChange.ADD, 4));
        assertEquals(staged, membership());
    }

    @Test
    void shouldAbandonABlockedChangeAfterItsLeaderWasPaused() {
        found(3);
        cluster.stop(2);
        assertEquals(Proposal.ACCEPTED, force(MemberChange.REMOVE, 1));
        cluster.driveWithout(0, 5_000);
        cluster.driveFor(100);
        assertEquals(Proposal.CHANGE_PENDING, EngineAccess.control(cluster.member(0)).transferLeadership(1));

        assertEquals(Proposal.ACCEPTED, force(MemberChange.ABANDON, 0));
        awaitVoters(0b111);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldReadmitAVoterWhoseDirectoryWasReverted(final boolean isChangeStaged) {
        found(3);
        if (isChangeStaged) {
            force(MemberChange.ADD, SPARE);
        }
        revert(2);
        final long term = cluster.status(0).term();
        cluster.driveUntil("member 2 is demoted", () -> membership().isLearner(2));
        assertEquals(1, cluster.member(0).errorCount());
        cluster.driveUntil("member 2 votes again", () -> membership().isVoter(2));
        cluster.put(1);
        cluster.awaitEqualStates();
        assertEquals(term, cluster.status(0).term());
    }

    /** Demoting it would need its own acknowledgement, which would no longer count. */
    @Test
    void shouldLetARevertedVoterCatchUpIfTheQuorumNeedsIt() {
        found(2);
        revert(1);
        cluster.driveUntil("the leader reports it", () -> cluster.member(0).errorCount() > 0);
        cluster.driveFor(1_000);
        awaitVoters(0b11);
    }
}
