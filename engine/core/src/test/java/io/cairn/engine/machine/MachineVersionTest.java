package io.cairn.engine.machine;

import io.cairn.engine.Backup;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.cluster.membership.MemberChange;
import io.cairn.engine.fixture.HandDrivenCluster;
import io.cairn.engine.fixture.MemoryDirectory;
import io.cairn.engine.fixture.VersionedTotal;
import io.cairn.engine.pipeline.replication.PendingChange;
import io.cairn.engine.replay.LogReplay;
import io.cairn.engine.replay.LogReplayContext;
import org.agrona.IoUtil;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

import static io.cairn.engine.fixture.VersionedTotal.ADD;
import static io.cairn.engine.fixture.VersionedTotal.BONUS;
import static io.cairn.engine.fixture.VersionedTotal.PEEK;
import static io.cairn.engine.fixture.VersionedTotal.VERSION;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The version of a machine changes at one entry on all members, and members with another machine or older code stay out. */
final class MachineVersionTest {
    @TempDir(factory = MemoryDirectory.class)
    private Path dir;
    private HandDrivenCluster cluster;

    @AfterEach
    void close() {
        cluster.close();
    }

    private HandDrivenCluster code(final int version) {
        return cluster.machine("total", () -> VersionedTotal.of(version));
    }

    private void start(final int founders, final int members, final int version) {
        cluster = new HandDrivenCluster(dir, founders, members);
        for (int id = 0; id < founders; id++) {
            code(version).launch(id);
        }
    }

    private long ask(final byte[] query) {
        return cluster.query(cluster.leader(), query);
    }

    private void kill(final int id) {
        cluster.kill(id, dir.resolve("image"));
    }

    private String refusalToAdd(final int id) {
        final List<String> answers = new ArrayList<>();
        cluster.driveFor(1_000);
        EngineAccess.control(cluster.member(cluster.leader())).changeMembership(new PendingChange(
            List.of(new PendingChange.Edit(MemberChange.ADD, id, "127.0.0.1:" + (20_000 + 10 * id))), false, (text, code) -> answers.add(text)));
        cluster.driveUntil("an answer", () -> !answers.isEmpty());
        return answers.get(0);
    }

    @Test
    void shouldReplayEachEntryOfASingleNodeUnderTheVersionThatWasInForce() {
        cluster = new HandDrivenCluster(dir, 1, 1);
        for (int version = 0; version <= 2; version++) {
            code(version).launchAlone(0);
            cluster.command(ADD);
            kill(0);
        }
        code(2).launchAlone(0);
        assertEquals(111 + 2 * BONUS, ask(PEEK));
        final long digest = cluster.member(0).digest(false).value();
        cluster.stop(0);
        try (LogReplay replay = LogReplay.open(new LogReplayContext().dataDirectory(cluster.directory(0)).stateMachine(() -> VersionedTotal.of(3)))) {
            while (replay.next()) {
                continue;
            }
            assertEquals(digest, replay.digest());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldRefuseCodeThatIsOlderThanItsLogOrSnapshotAndKeepTheData(final boolean hasSnapshot) {
        cluster = new HandDrivenCluster(dir, 1, 1);
        code(2).launchAlone(0);
        cluster.command(ADD);
        if (hasSnapshot) {
            cluster.takeSnapshot(0);
        }
        kill(0);
        final String message = assertThrows(EngineException.class, () -> code(1).launchAlone(0)).getMessage();
        assertTrue(message.contains("version 2") && message.contains("implements only version 1: run the newer code"), message);
        code(2).launchAlone(0);
        assertEquals(100 + BONUS, ask(PEEK));
        assertEquals(2, ask(VERSION));
    }

    @Test
    void shouldApplyNoCommandOfANewClusterUnderAnEarlierVersion() {
        start(3, 3, 2);
        cluster.command(ADD);
        assertEquals(100 + BONUS, ask(PEEK));
    }

    @Test
    void shouldSwitchOnlyOnceEveryMemberRunsTheNewCode() {
        start(3, 3, 0);
        cluster.awaitEqualStates();
        for (int id = 0; id < 3; id++) {
            kill(id);
            cluster.command(ADD);
            assertEquals(0, ask(VERSION));
            code(1).launch(id);
            cluster.driveFor(3_000);
            cluster.lead(id);
        }
        cluster.command(ADD);
        assertEquals(13 + BONUS, ask(PEEK));
        for (int id = 0; id < 3; id++) {
            kill(id);
            code(1).launch(id);
            cluster.awaitEqualStates();
        }
        cluster.driveFor(3_000);
        assertEquals(13 + BONUS, ask(PEEK));
        assertEquals(List.of(), EngineInternals.errors(cluster.member(0)));
    }

    @Test
    @Tag("full")
    void shouldCarryTheVersionThroughATransferABackupAndARecovery() {
        cluster = new HandDrivenCluster(dir, 1, 2).set("log.trailing.entries", "0").set("log.trailing.bytes", "0").set("snapshot.fallback", "false")
            .set("durability", "os");
        code(1).launch(0);
        for (int i = 0; i < 3_000; i++) {
            cluster.command(ADD);
        }
        cluster.takeSnapshot(0);
        cluster.driveUntil("the log is compacted", () -> cluster.member(0).firstIndex() > 10);
        code(1).launch(1);
        cluster.change(MemberChange.ADD, 1);
        cluster.command(ADD);
        cluster.awaitEqualStates();
        cluster.takeSnapshot(1);
        cluster.stop(0);
        cluster.stop(1);
        new Backup(dir.resolve("backup")).allowStale(true).take(cluster.directory(1));
        IoUtil.delete(cluster.directory(0).toFile(), false);
        cluster.restore(dir.resolve("backup"), 0);
        cluster.recover(0);
        code(1).launch(0);
        cluster.command(ADD);
        assertEquals(30_020 + BONUS, ask(PEEK));
    }

    @Test
    void shouldRefuseToAddAMemberWithOlderCodeOrAnotherMachine() {
        start(2, 3, 1);
        cluster.command(ADD);
        code(0).launch(2);
        assertTrue(refusalToAdd(2).contains("implements version 0 of the state machine, and version 1 is in force"));
        cluster.stop(2);
        IoUtil.delete(cluster.directory(2).toFile(), false);
        cluster.machine("other", () -> VersionedTotal.of(1)).launch(2);
        assertTrue(refusalToAdd(2).contains("member 2 runs the state machine 'other'"));
        assertEquals(0, cluster.member(2).historyId());
    }

    @Test
    void shouldNeitherReadmitNorFeedAMemberThatReturnsWithAnotherMachine() {
        start(3, 3, 0);
        cluster.command(ADD);
        cluster.stop(2);
        IoUtil.delete(cluster.directory(2).toFile(), false);
        cluster.machine("other", () -> VersionedTotal.of(0)).launch(2);
        cluster.driveFor(5_000);
        cluster.command(ADD);
        assertEquals(0, cluster.member(2).appendedIndex());
        assertTrue(cluster.status(cluster.leader()).notice().contains("member 2 runs the state machine 'other'"));
        assertTrue(cluster.status(2).notice().contains("runs the state machine 'total'"));
    }

    @Test
    void shouldNotBootstrapAClusterOfTwoMachines() {
        cluster = new HandDrivenCluster(dir, 2, 2);
        code(0).launch(0);
        cluster.machine("other", () -> VersionedTotal.of(0)).launch(1);
        cluster.driveFor(5_000);
        assertFalse(cluster.member(0).isLeader() || cluster.member(1).isLeader());
        assertTrue(cluster.status(0).notice().contains("start all members of a cluster with the same one"));
    }
}
