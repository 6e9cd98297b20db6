package io.cairn.engine.cluster.membership;

import io.cairn.engine.fixture.HandDrivenCluster;
import io.cairn.engine.fixture.MemoryDirectory;
import io.cairn.wal.RecordSummary;
import io.cairn.wal.WalInspector;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.IoUtil;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * After the loss of a majority, one member is recovered as a new cluster and grows again. Its log then holds the id of the old cluster, followed by
 * that of the new one.
 */
final class RecoveredClusterTest {
    private static final int MEMBERS = 3;
    /** Several segments of 64 KiB, and many times what fits a message. */
    private static final int ENTRIES = 700;

    @TempDir(factory = MemoryDirectory.class)
    Path dir;

    private HandDrivenCluster cluster;
    private long before;

    @BeforeEach
    void found() {
        cluster = new HandDrivenCluster(dir, MEMBERS, MEMBERS).set("durability", "os");
        for (int id = 0; id < MEMBERS; id++) {
            cluster.launch(id);
        }
        cluster.put(ENTRIES);
        cluster.awaitEqualStates();
        before = cluster.status(0).configuration().clusterId();
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    /** Member 0 is all that is left. */
    private void recover() {
        for (int id = 0; id < MEMBERS; id++) {
            cluster.stop(id);
        }
        for (int id = 1; id < MEMBERS; id++) {
            IoUtil.delete(cluster.directory(id).toFile(), false);
        }
        cluster.recover(0);
        cluster.launch(0);
    }

    private void growAndCompare() {
        cluster.change(MemberChange.ADD, 1);
        cluster.change(MemberChange.ADD, 2);
        cluster.put(10);
        cluster.awaitEqualStates();
        final long now = cluster.status(0).configuration().clusterId();
        assertNotEquals(before, now);
        for (int id = 0; id < MEMBERS; id++) {
            assertEquals(now, cluster.status(id).configuration().clusterId());
            assertEquals("", cluster.status(id).notice());
        }
        cluster.lead(2);
        cluster.put(1);
    }

    @Test
    @Tag("full")
    void shouldGrowAgainWhenItsLogIsLongerThanAMessage() {
        recover();
        cluster.launch(1);
        cluster.launch(2);
        growAndCompare();
    }

    /** It was not lost after all, and is started beside the new cluster: neither hears the other, both say so, and an empty directory joins. */
    @Test
    void shouldSayWhatToDoWithAMemberOfTheOldCluster() {
        for (int id = 0; id < MEMBERS; id++) {
            cluster.stop(id);
        }
        cluster.recover(0);
        cluster.launch(0);
        cluster.launch(1);
        cluster.driveUntil("both say that they are strangers", () ->
            cluster.status(0).notice().startsWith("members 1 belong to another cluster ") &&
                cluster.status(0).notice().endsWith("keep all data until you know which cluster is current") &&
                cluster.status(1).notice().startsWith("members 0 belong to another cluster "));
        assertEquals(before, cluster.status(1).configuration().clusterId());
        assertEquals(1, cluster.status(0).configuration().membership().members());
        cluster.stop(1);
        IoUtil.delete(cluster.directory(1).toFile(), false);
        cluster.launch(1);
        cluster.change(MemberChange.ADD, 1);
        cluster.awaitEqualStates();
        cluster.driveUntil("nobody complains", () -> (cluster.status(0).notice() + cluster.status(1).notice()).isEmpty());
    }

    /** Versions that wrote nothing but the entry recovered it. */
    @Test
    @Tag("full")
    void shouldGrowAgainWhenOnlyItsLogNamesTheNewCluster() throws IOException {
        final byte[] founding = Files.readAllBytes(cluster.directory(0).resolve("founding"));
        recover();
        cluster.stop(0);
        Files.write(cluster.directory(0).resolve("founding"), founding);
        cluster.launch(0);
        cluster.launch(1);
        cluster.launch(2);
        growAndCompare();
    }

    /** The snapshot is from before the recovery and names the old cluster; the entry that names the new one follows in the log. */
    @Test
    @Tag("full")
    void shouldGrowAgainFromASnapshotThatNamesTheOldCluster() {
        cluster.stop(0);
        cluster.set("log.trailing.entries", "0").set("log.trailing.bytes", "0").launch(0);
        cluster.awaitEqualStates();
        cluster.takeSnapshot(0);
        cluster.put(ENTRIES);
        cluster.takeSnapshot(0);
        cluster.driveUntil("the log lets go of its beginning", () -> cluster.status(0).firstIndex() > 1);
        recover();
        cluster.launch(1);
        cluster.propose(MemberChange.ADD, 1);
        cluster.driveUntil("member 1 has the snapshot", () -> cluster.status(1).snapshotIndex() > 0);
        cluster.kill(1, dir.resolve("image"));
        cluster.launch(1);
        cluster.awaitSettled();
        cluster.launch(2);
        cluster.change(MemberChange.ADD, 2);
        cluster.awaitEqualStates();
    }

    /** With it goes the only entry that names the new cluster; the one before names the old one, to which nobody answers. */
    @Test
    @Tag("full")
    void shouldFindItsClusterWhenTheEntryThatNamesItIsDamaged() throws IOException {
        recover();
        cluster.launch(1);
        cluster.launch(2);
        growAndCompare();
        cluster.stop(0);
        final List<RecordSummary> names = new ArrayList<>();
        final WalInspector inspector = new WalInspector(new MappedStorageIo(), cluster.directory(0).resolve("wal"));
        inspector.segments().forEach(segment -> inspector.forEachRecord(segment.file(), record -> {
            if (record.type() == RecordDescriptor.CONFIGURATION && record.index() > ENTRIES) {
                names.add(record);
            }
            return true;
        }));
        assertFalse(names.isEmpty());
        for (final RecordSummary record : names) {
            try (RandomAccessFile bytes = new RandomAccessFile(record.file().toFile(), "rw")) {
                bytes.seek(record.offset() + RecordDescriptor.HEADER_LENGTH);
                bytes.write(0xFF);
            }
        }
        cluster.launch(0);
        cluster.driveUntil("it is repaired", () -> cluster.status(0).faultyRanges() == 0);
        cluster.put(1);
        cluster.awaitEqualStates();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("full")
    void shouldGoOnToTakeUpAMemberThatWasKilledBetweenTheOldNameAndTheNew(final boolean afterASnapshot) {
        if (afterASnapshot) {
            cluster.takeSnapshot(0);
        }
        recover();
        cluster.launch(1);
        cluster.launch(2);
        cluster.propose(MemberChange.ADD, 1);
        for (int restart = 1; restart < 4; restart++) {
            final long some = restart * ENTRIES / 5L;
            cluster.driveUntil("member 1 has " + some + " entries", () -> cluster.status(1).lastIndex() >= some);
            assertTrue(cluster.status(1).lastIndex() < ENTRIES, "it has the entry that names the new cluster already");
            cluster.kill(1, dir.resolve("image"));
            cluster.launch(1);
        }
        cluster.awaitSettled();
        cluster.change(MemberChange.ADD, 2);
        cluster.awaitEqualStates();
    }
}
