package io.cairn.engine.cluster.membership;

import io.cairn.engine.fixture.HandDrivenCluster;
import io.cairn.engine.fixture.MemoryDirectory;
import io.cairn.engine.raft.ClusterConfiguration;
import io.cairn.engine.raft.Role;
import org.agrona.IoUtil;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * The cluster procedures of docs/cluster.md. Each runs with a complete log of several segments, and with a log that was compacted after a
 * snapshot.
 */
final class OperationsTest {
    private static final int ENTRIES = 500;

    @TempDir(factory = MemoryDirectory.class)
    Path dir;

    private HandDrivenCluster cluster;

    @AfterEach
    void close() {
        cluster.close();
    }

    private void open(final int founders, final int members, final boolean withSnapshots) {
        cluster = new HandDrivenCluster(dir, founders, members).set("durability", "os");
        if (withSnapshots) {
            cluster.set("log.trailing.entries", "0");
        }
    }

    private void found(final int founders, final int members, final boolean withSnapshots) {
        open(founders, members, withSnapshots);
        for (int id = 0; id < founders; id++) {
            cluster.launch(id);
        }
        fill(founders, withSnapshots);
        cluster.awaitEqualStates();
    }

    private void fill(final int members, final boolean withSnapshots) {
        for (int part = 0; part < 2; part++) {
            cluster.put(ENTRIES);
            for (int id = 0; withSnapshots && id < members; id++) {
                cluster.takeSnapshot(id);
            }
        }
        if (withSnapshots) {
            cluster.driveUntil("the log begins behind a snapshot", () -> cluster.status(cluster.leader()).firstIndex() > 1);
        }
        cluster.put(10);
    }

    private void deleteDirectory(final int id) {
        IoUtil.delete(cluster.directory(id).toFile(), false);
    }

    private void check(final int... members) {
        cluster.put(5);
        cluster.awaitEqualStates();
        final ClusterConfiguration configuration = cluster.status(cluster.leader()).configuration();
        long mask = 0;
        for (final int id : members) {
            mask |= 1L << id;
            cluster.driveUntil("member " + id + " has nothing to complain of", () -> cluster.status(id).notice().isEmpty());
            assertEquals(configuration, cluster.status(id).configuration());
        }
        assertEquals(mask, configuration.membership().members());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldMakeAClusterOfASingleNode(final boolean withSnapshots) {
        open(1, 3, withSnapshots);
        cluster.launchAlone(0);
        fill(1, withSnapshots);
        cluster.stop(0);
        cluster.launch(0);
        cluster.leader();
        for (int id = 1; id < 3; id++) {
            cluster.launch(id);
            cluster.change(MemberChange.ADD, id);
        }
        check(0, 1, 2);
        cluster.lead(2);
        check(0, 1, 2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldGrowShrinkAndReplace(final boolean withSnapshots) {
        found(3, 5, withSnapshots);
        cluster.launch(3);
        cluster.change(MemberChange.ADD_LEARNER, 3);
        assertEquals(Role.LEARNER, cluster.status(3).role());
        cluster.change(MemberChange.PROMOTE, 3);
        check(0, 1, 2, 3);

        // A member that is removed is not told; it says so all the same, and not that others must be started.
        cluster.lead(0);
        cluster.change(MemberChange.REMOVE, 2);
        cluster.driveUntil("member 2 says that it was removed", () -> cluster.status(2).notice().contains("was removed from the cluster"));
        cluster.stop(2);
        cluster.launch(2);
        cluster.driveUntil("member 2 says so after a restart", () -> cluster.status(2).notice().contains("was removed from the cluster"));
        // It cannot tell its removal from an election.
        assertTrue(cluster.status(2).notice().endsWith("keep its data, and stop it only if 'cairn cluster members' no longer lists it"));
        cluster.stop(2);

        // A disk is lost.
        cluster.stop(1);
        deleteDirectory(1);
        cluster.launch(1);
        cluster.driveUntil("member 1 votes again", () -> cluster.status(1).role() == Role.FOLLOWER &&
            cluster.status(cluster.leader()).configuration().membership().isVoter(1));
        cluster.awaitSettled();
        check(0, 1, 3);

        // A machine is gone.
        cluster.stop(1);
        cluster.launch(4);
        cluster.replace(4, 1);
        check(0, 3, 4);
    }

    /** The copy is of a learner and becomes member 0, on another machine. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("full")
    void shouldRestoreAClusterFromTheCopyOfALearner(final boolean withSnapshots) {
        found(2, 3, withSnapshots);
        cluster.launch(2);
        cluster.change(MemberChange.ADD_LEARNER, 2);
        cluster.put(10);
        cluster.awaitEqualStates();
        for (int id = 0; id < 3; id++) {
            cluster.stop(id);
        }
        deleteDirectory(0);
        deleteDirectory(1);
        cluster.copyDirectory(2, 0);
        deleteDirectory(2);
        cluster.recover(0);
        cluster.place(0, "10.1.1.1:24000");
        cluster.launch(0);
        cluster.awaitSettled();
        for (int id = 1; id < 3; id++) {
            cluster.launch(id);
            cluster.change(MemberChange.ADD, id);
        }
        check(0, 1, 2);
        assertEquals("10.1.1.1:24000", cluster.status(2).configuration().endpoint(0));
    }

    @Test
    void shouldGoOnWhileMembersStopInTurns() {
        found(3, 3, true);
        for (int id = 0; id < 3; id++) {
            cluster.stop(id);
            cluster.put(ENTRIES / 5);
            cluster.launch(id);
            cluster.awaitEqualStates();
            assertTrue(cluster.status(id).notice().isEmpty());
        }
        check(0, 1, 2);
    }
}
