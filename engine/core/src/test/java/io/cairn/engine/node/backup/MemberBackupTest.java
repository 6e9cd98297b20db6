package io.cairn.engine.node.backup;

import io.cairn.engine.Backup;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineContext;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.cluster.membership.MemberChange;
import io.cairn.engine.fixture.HandDrivenCluster;
import io.cairn.engine.fixture.MemoryDirectory;
import io.cairn.engine.node.backup.source.BackupSession;
import io.cairn.engine.node.backup.source.NodeSource;
import io.cairn.engine.node.backup.source.SnapshotFiles;
import io.cairn.engine.node.backup.write.CommittedLog;
import io.cairn.engine.node.backup.write.LogFollower;
import io.cairn.engine.replay.LogReplay;
import io.cairn.engine.replay.LogReplayContext;
import io.cairn.snapshot.SnapshotCopy;
import io.cairn.snapshot.catalog.SnapshotVerifier;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.DirectBuffer;
import org.agrona.collections.MutableInteger;
import org.agrona.collections.MutableReference;
import org.agrona.concurrent.NanoClock;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

import static io.cairn.engine.node.backup.BackupRig.assertRefused;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Backups of cluster members are current or fail, and stay with their cluster. */
@Tag("full")
final class MemberBackupTest {
    @TempDir(factory = MemoryDirectory.class)
    private Path dir;
    private HandDrivenCluster cluster;
    private Backup backup;

    @BeforeEach
    void launch() {
        cluster = new HandDrivenCluster(dir, 3, 3);
        IntStream.range(0, 3).forEach(cluster::launch);
        cluster.put(5);
        cluster.awaitEqualStates();
        backup = new Backup(dir.resolve("backup"));
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private void takeSession(final StorageEngine member, final Runnable pause) {
        EngineAccess.takeBackup(backup, member, true, pause);
    }

    @Test
    void shouldWaitUntilAFollowerHasCaughtUpAndContinueTheLogOfAnotherMember() {
        final int follower = (cluster.leader() + 1) % 3;
        EngineAccess.takeBackup(backup.includeLog(true), cluster.member(cluster.leader()), false, cluster::cycle);
        cluster.stop(follower);
        cluster.put(20);
        final StorageEngine.Digest middle = cluster.member(cluster.leader()).digest(false);
        cluster.put(20);
        final long acknowledged = cluster.member(cluster.leader()).appliedIndex();
        EngineAccess.takeBackup(backup, cluster.launch(follower), false, cluster::cycle);
        assertTrue(backup.report().index() >= acknowledged);
        assertEquals(List.of(), backup.report().gaps());
        try (HandDrivenCluster next = new HandDrivenCluster(dir.resolve("next"), 1, 2)) {
            backup.restoreUntil(new EngineContext().dataDirectory(next.directory(0)).profile("small"), null, middle.index());
            next.recover(0);
            next.launch(0);
            next.launch(1);
            next.change(MemberChange.ADD, 1);
            next.awaitEqualStates();
            assertEquals(middle.value(), next.member(1).digest(false).value());
        }
    }

    @Test
    void shouldWaitLongerForAConfirmationIfTheElectionTimeoutIsLonger() {
        final int follower = (cluster.leader() + 1) % 3;
        cluster.stop(follower);
        cluster.set("cluster.election.timeout.min", "2s").set("cluster.election.timeout.max", "4s");
        final NodeSource source = EngineInternals.source(cluster.launch(follower));
        cluster.awaitEqualStates();
        final long acknowledged = cluster.member(cluster.leader()).appliedIndex();
        final NanoClock clock = source.settings().nanoClock();
        final long heardAtNs = clock.nanoTime() + TimeUnit.MILLISECONDS.toNanos(700);
        final Runnable pause = () -> {
            cluster.mute(follower, clock.nanoTime() < heardAtNs);
            cluster.cycle();
        };
        try (BackupSession session = BackupSession.open(source, 0, pause)) {
            assertTrue(clock.nanoTime() >= heardAtNs);
            assertTrue(session.index() >= acknowledged);
        }
    }

    /** Only the source is driven, so it hears from nobody, and at first still believes in its leader or its leadership. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void shouldFailOnAPartitionedLeaderOrFollowerUnlessStaleIsAllowed(final int distanceFromLeader) {
        final StorageEngine member = cluster.member((cluster.leader() + distanceFromLeader) % 3);
        assertRefused("cannot confirm", () -> takeSession(member, member::doWork));
        assertRefused("cannot confirm", () -> EngineAccess.takeBackup(backup, member, false, member::doWork));
        assertFalse(Files.exists(dir.resolve("backup")));
        backup.allowStale(true);
        takeSession(member, member::doWork);
        assertEquals(member.appliedIndex(), backup.report().index());
        assertFalse(backup.report().isCurrent());
    }

    @Test
    void shouldRefuseTheFilesOfAMemberUnlessStaleIsAllowed() {
        final int follower = (cluster.leader() + 1) % 3;
        final Path stopped = cluster.directory(follower);
        cluster.takeSnapshot(follower);
        cluster.stop(follower);
        cluster.put(3);
        assertRefused("--allow-stale", () -> backup.take(cluster.directory(cluster.leader())));
        assertRefused("--allow-stale", () -> backup.take(stopped));
        assertRefused("--allow-stale", () -> backup.take(stopped.resolve("snapshots")));
        assertRefused("--allow-stale", () -> backup.take(stopped, stopped.resolve("snapshots")));
        assertRefused("belongs to a cluster member", () -> backup.follow(stopped, null));
        assertFalse(Files.exists(dir.resolve("backup").resolve("backup.info")));

        backup.allowStale(true).take(stopped);
        assertFalse(backup.report().isCurrent());
    }

    @Test
    void shouldFollowAFailoverAndNeverCopyWhatADeposedLeaderHasAppended() {
        final int deposed = cluster.leader();
        final MutableInteger asked = new MutableInteger(deposed);
        final MutableReference<Runnable> pause = new MutableReference<>(cluster::cycle);
        try (CommittedLog log = CommittedLog.ofCluster(
            least -> BackupSession.open(EngineInternals.source(cluster.member(asked.get())), least, () -> pause.get().run()));
            AsyncKeyValue client = cluster.member(deposed).newClient()) {
            final LogFollower follower = new LogFollower(new MappedStorageIo(), dir.resolve("backup"), log, System::currentTimeMillis, 1 << 20);
            EngineAccess.takeBackup(EngineInternals.following(backup, follower), cluster.member(deposed), true, cluster::cycle);
            cluster.put(3);
            follower.poll();
            final long committed = follower.progress().index();

            cluster.mute(deposed, true);
            pause.set(cluster.member(deposed)::doWork);
            client.put(AsyncKeyValue.DEFAULT_TABLE, new UnsafeBuffer(new byte[3]), 0, 3, new UnsafeBuffer(new byte[1]), 0, 1);
            assertRefused("cannot confirm", follower::poll);
            assertTrue(cluster.member(deposed).appendedIndex() > committed);
            assertEquals(committed, follower.progress().index());

            cluster.stop(deposed);
            pause.set(cluster::cycle);
            cluster.put(3);
            asked.set(cluster.leader());
            follower.poll();
            assertFalse(follower.isSnapshotDue());
        }
        try (LogReplay replay = LogReplay.open(new LogReplayContext().dataDirectory(dir.resolve("backup")))) {
            while (replay.next()) {
                continue;
            }
            assertEquals(cluster.member(cluster.leader()).digest(false).value(), replay.digest());
        }
    }

    @Test
    void shouldReplaceOnlyWhatAMembersDirectoryHadNotCommitted() {
        final int deposed = cluster.leader();
        final StorageEngine member = cluster.member(deposed);
        cluster.mute(deposed, true);
        try (AsyncKeyValue client = member.newClient()) {
            client.put(AsyncKeyValue.DEFAULT_TABLE, new UnsafeBuffer(new byte[3]), 0, 3, new UnsafeBuffer(new byte[1]), 0, 1);
            IntStream.range(0, 20).forEach(cycle -> member.doWork());
        }
        final long committed = member.committedIndex();
        cluster.stop(deposed);
        backup.includeLog(true).allowStale(true).take(cluster.directory(deposed));
        assertTrue(backup.report().index() > committed);
        cluster.put(3);
        backup.take(cluster.directory(cluster.leader()));

        try (HandDrivenCluster next = new HandDrivenCluster(dir.resolve("next"), 1, 2)) {
            next.restore(dir.resolve("backup"), 0);
            next.recover(0);
            next.launch(0);
            next.launch(1);
            next.change(MemberChange.ADD, 1);
            next.awaitEqualStates();
            assertEquals(cluster.member(cluster.leader()).digest(false).value(), next.member(1).digest(false).value());
        }
    }

    /** A directory that has recorded no history does not tell it. */
    @Test
    void shouldNotFollowASourceWithoutAHistoryThroughARecovery() {
        final CommittedLog member =
            CommittedLog.ofCluster(least -> BackupSession.open(EngineInternals.source(cluster.member(0)), least, cluster::cycle));
        final CommittedLog withoutHistory = new CommittedLog() {
            @Override
            public long confirm(final LogPoint position) {
                return member.confirm(position);
            }

            @Override
            public DirectBuffer read(final long fromIndex, final long toIndex) {
                return member.read(fromIndex, toIndex);
            }

            @Override
            public void close() {
                member.close();
            }
        };
        final LogFollower follower = new LogFollower(new MappedStorageIo(), dir.resolve("backup"), withoutHistory, () -> 1, 1 << 20);
        EngineAccess.takeBackup(EngineInternals.following(backup, follower), cluster.member(0), true, cluster::cycle);
        IntStream.range(0, 3).forEach(cluster::stop);
        cluster.recover(0);
        cluster.launch(0);
        cluster.put(1);
        assertRefused("the cluster was recovered", follower::poll);
    }

    @Test
    void shouldIgnoreALateCopyOfAnEarlierRequestForTheLog() {
        try (BackupSession session = BackupSession.open(EngineInternals.source(cluster.member(0)), 0, cluster::cycle)) {
            final byte[] first = SnapshotFiles.encode(BackupSession.LOAD_LOG, 1, 1, "1");
            session.query(first);
            session.query(SnapshotFiles.encode(BackupSession.LOAD_LOG, 2, 3, "2"));
            session.query(first);

            assertEquals(2, session.query(SnapshotFiles.encode(BackupSession.READ_LOG, 0, 0, "2")).body().getLong(RecordDescriptor.INDEX_OFFSET));
        }
    }

    @Test
    void shouldFailOnARemovedMember() {
        final int removed = (cluster.leader() + 1) % 3;
        cluster.change(MemberChange.REMOVE, removed);
        cluster.put(1);
        assertRefused("cannot confirm", () -> takeSession(cluster.member(removed), cluster::cycle));
    }

    /** Without {@code backup.info} the directory is as the previous release wrote it, which also let clusters share one. */
    @Test
    void shouldRefuseAnotherClusterAndNeverDeleteItsCopies() throws IOException {
        final Path target = dir.resolve("backup");
        final String first = EngineInternals.take(backup.retain(2), cluster.member(0), cluster::cycle).manifest().name();
        try (HandDrivenCluster other = new HandDrivenCluster(dir.resolve("other"), 1, 1).set("snapshot.incremental", "false")) {
            final StorageEngine member = other.launch(0);
            other.put(30);
            assertRefused("holds backups of history", () -> takeSession(member, other::cycle));
            Files.delete(target.resolve("backup.info"));
            assertRefused("holds backups of history", () -> new Backup(target).allowStale(true).take(other.directory(0)));
            new SnapshotCopy(new MappedStorageIo(), EngineInternals.storage(member).snapshotDirectory(), target).run(null);
            for (int run = 0; run < 3; run++) {
                other.put(1);
                takeSession(member, other::cycle);
            }
        }
        final List<String> names = new SnapshotVerifier(new MappedStorageIo()).names(target);
        assertEquals(3, names.size());
        assertEquals(first, names.get(0));
    }
}
