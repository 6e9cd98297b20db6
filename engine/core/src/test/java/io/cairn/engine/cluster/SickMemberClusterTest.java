package io.cairn.engine.cluster;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.cluster.membership.MemberChange;
import io.cairn.engine.fixture.HandDrivenCluster;
import io.cairn.engine.fixture.MemoryDirectory;
import io.cairn.engine.pipeline.replication.PendingChange;
import io.cairn.engine.raft.MemberCondition;
import io.cairn.engine.raft.Proposal;
import io.cairn.fsm.rules.FeatureLevel;
import io.cairn.wal.io.SimulatedStorageIo;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Clusters with failing disks, unclean stops, and membership changes that are unsafe or blocked. */
final class SickMemberClusterTest {
    @TempDir(factory = MemoryDirectory.class)
    Path dir;

    private static void launchAll(final HandDrivenCluster cluster) {
        for (int id = 0; id < 3; id++) {
            cluster.launch(id);
        }
        cluster.driveUntil("the level is raised", () -> cluster.status(cluster.leader()).configuration().featureLevel() == FeatureLevel.CURRENT);
        cluster.lead(0);
        cluster.put(3);
        cluster.awaitEqualStates();
    }

    private static MemberCondition condition(final HandDrivenCluster cluster, final int id) {
        return EngineAccess.control(cluster.member(id)).condition();
    }

    private static String remove(final HandDrivenCluster cluster, final int id, final boolean isForced) {
        return change(cluster, new PendingChange.Edit(MemberChange.REMOVE, id, ""), isForced);
    }

    private static String change(final HandDrivenCluster cluster, final PendingChange.Edit edit, final boolean isForced) {
        final String[] answer = new String[1];
        EngineAccess.control(cluster.member(cluster.leader())).changeMembership(new PendingChange(
            List.of(edit),
            isForced,
            (text, code) -> answer[0] = code == Proposal.ACCEPTED ? "accepted" : text));
        cluster.driveUntil("the change is answered", () -> answer[0] != null);
        return answer[0];
    }

    @Test
    void shouldWaitForAllVotersAfterUncleanStopsEvenAcrossACleanRestart() {
        try (HandDrivenCluster cluster = new HandDrivenCluster(dir, 3, 3).set("durability", "os")) {
            launchAll(cluster);
            for (int id = 2; id >= 0; id--) {
                cluster.kill(id, dir.resolve("image"));
            }
            cluster.launch(1);
            cluster.launch(2);
            cluster.stop(2);
            cluster.launch(2);
            cluster.driveFor(3_000);
            assertFalse(cluster.member(1).isLeader() || cluster.member(2).isLeader());
            assertTrue(cluster.status(2).notice().contains("all voters take part: start members 0"), cluster.status(2).notice());

            cluster.launch(0);
            cluster.put(1);
            cluster.driveUntil("it is ready", () -> condition(cluster, 1) == MemberCondition.READY && condition(cluster, 2) == MemberCondition.READY);
            cluster.driveFor(100);
            for (int id = 0; id < 3; id++) {
                cluster.stop(id);
            }
            cluster.launch(1);
            cluster.launch(2);
            cluster.put(1);
        }
    }

    @Test
    void shouldTransferLeadershipAndSayWhyWhenSnapshotsFail() {
        try (SimulatedStorageIo disk = new SimulatedStorageIo(1); HandDrivenCluster cluster = new HandDrivenCluster(dir, 3, 3)) {
            cluster.disk(0, disk);
            launchAll(cluster);
            disk.capacityBytes(cluster.directory(0).resolve("snapshots"), 0);
            cluster.member(0).takeSnapshot();
            cluster.driveUntil("another member leads", () -> cluster.leader() != 0);
            assertEquals(MemberCondition.SNAPSHOTS_FAILING, condition(cluster, 0));
            assertEquals(MemberCondition.SNAPSHOTS_FAILING.text(), cluster.status(0).notice());
            cluster.put(1);

            disk.capacityBytes(cluster.directory(0).resolve("snapshots"), Long.MAX_VALUE);
            cluster.driveUntil("it has recovered", () -> condition(cluster, 0) == MemberCondition.READY);
        }
    }

    @Test
    void shouldRefuseToRemoveAHealthyVoterWhileAnotherIsDownUnlessForced() {
        try (HandDrivenCluster cluster = new HandDrivenCluster(dir, 3, 3)) {
            launchAll(cluster);
            cluster.stop(2);
            cluster.driveFor(1_000);
            assertTrue(remove(cluster, 1, false).contains("without a quorum: of the voters [0, 2], [2] are down"));
            assertEquals("accepted", remove(cluster, 1, true));
            cluster.launch(2);
            cluster.driveUntil("member 1 has left", () -> !cluster.status(2).configuration().membership().isMember(1) && cluster.leader() != 1);
            cluster.awaitSettled();
            assertEquals("accepted", remove(cluster, 2, false));
        }
    }

    @Test
    void shouldReportAndAbandonAChangeThatHasNoMajority() {
        try (HandDrivenCluster cluster = new HandDrivenCluster(dir, 3, 3)) {
            launchAll(cluster);
            cluster.stop(2);
            assertEquals("accepted", remove(cluster, 1, true));
            cluster.driveUntil("the leader reports it", () -> condition(cluster, 0) == MemberCondition.CHANGE_BLOCKED);
            assertTrue(cluster.status(0).notice().contains("cairn cluster abandon"), cluster.status(0).notice());

            assertEquals("accepted", change(cluster, new PendingChange.Edit(MemberChange.ABANDON, 0, ""), false));
            cluster.put(1);
            assertEquals("voters=[0, 1, 2]", cluster.status(1).configuration().membership().toString());
            assertEquals(MemberCondition.READY, condition(cluster, 0));
        }
    }

    @Test
    @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void shouldCloseALeaderWhoseChangeIsBlocked() {
        try (HandDrivenCluster cluster = new HandDrivenCluster(dir, 1, 2)) {
            cluster.launch(0);
            cluster.launch(1);
            cluster.put(1);
            cluster.propose(MemberChange.ADD, 1);
            while (!cluster.status(0).configuration().membership().isJoint()) {
                cluster.cycle();
            }
            cluster.stop(0);

            cluster.launch(0);
            cluster.put(1);
        }
    }

    @Test
    void shouldNotBeReadyWhileTheLeaderDoesNotHearIt() {
        try (HandDrivenCluster cluster = new HandDrivenCluster(dir, 3, 3)) {
            launchAll(cluster);
            cluster.mute(2, true);
            cluster.driveUntil("member 2 notices", () -> condition(cluster, 2) == MemberCondition.NOT_HEARD_BY_LEADER);
            assertEquals(MemberCondition.NOT_HEARD_BY_LEADER.text(), cluster.status(2).notice());

            cluster.mute(2, false);
            cluster.driveUntil("it is ready", () -> condition(cluster, 2) == MemberCondition.READY);
        }
    }

    @Test
    void shouldReadmitAMemberWhileAForcedAdditionWaits() {
        try (SimulatedStorageIo empty = new SimulatedStorageIo(1); HandDrivenCluster cluster = new HandDrivenCluster(dir, 3, 4)) {
            launchAll(cluster);
            assertEquals("accepted", change(cluster, new PendingChange.Edit(MemberChange.ADD, 3, "127.0.0.1:20030"), true));
            cluster.stop(2);
            cluster.disk(2, empty);
            cluster.launch(2);
            cluster.driveUntil("member 2 votes again", () -> condition(cluster, 2) == MemberCondition.READY);
            assertEquals("voters=[0, 1, 2] learners=[3] target=[0, 1, 2, 3]", cluster.status(2).configuration().membership().toString());

            cluster.stop(0);
            cluster.put(1);
            cluster.launch(3);
            cluster.awaitSettled();
            assertEquals("voters=[0, 1, 2, 3]", cluster.status(cluster.leader()).configuration().membership().toString());
        }
    }

    @Test
    void shouldRejoinAndBeReadyOnlyAsAVoterWhenTheFounderOfAGrownClusterLosesItsDisk() {
        try (HandDrivenCluster cluster = new HandDrivenCluster(dir, 1, 3)) {
            for (int id = 0; id < 3; id++) {
                cluster.launch(id);
            }
            cluster.put(20);
            cluster.change(MemberChange.ADD, 1);
            cluster.change(MemberChange.ADD, 2);
            cluster.awaitEqualStates();
            final long clusterId = cluster.status(0).configuration().clusterId();
            cluster.stop(0);
            assertNotEquals(0, cluster.leader());
            final long committed = cluster.status(cluster.leader()).commitIndex();

            try (SimulatedStorageIo empty = new SimulatedStorageIo(1)) {
                cluster.disk(0, empty);
                cluster.launch(0);
                cluster.driveUntil("it is ready", () -> condition(cluster, 0) == MemberCondition.READY);
                assertEquals(clusterId, cluster.status(0).configuration().clusterId());
                assertTrue(cluster.status(0).appliedIndex() >= committed);
                assertEquals(0b111, cluster.status(0).configuration().membership().voters());
                assertFalse(cluster.status(0).configuration().membership().isJoint());
                cluster.stop(0);
            }
        }
    }
}
