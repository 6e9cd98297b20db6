package io.cairn.engine.transaction;

import io.cairn.engine.Backup;
import io.cairn.engine.Cairn;
import io.cairn.engine.CairnClient;
import io.cairn.engine.ChangeStream;
import io.cairn.engine.Checkpoint;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineContext;
import io.cairn.engine.KeyValueChanges;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.Codec;
import io.cairn.engine.client.Index;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.OpenTransaction;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.TypedTable;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.fixture.HandDrivenCluster;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.fixture.VolumeRig;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Jdks;
import io.cairn.fsm.Limits;
import io.cairn.fsm.rules.FeatureLevel;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import static io.cairn.engine.transaction.LargeCommitProgram.ROWS;
import static io.cairn.engine.transaction.LargeCommitProgram.batch;
import static io.cairn.engine.transaction.LargeCommitProgram.bytes;
import static io.cairn.engine.transaction.LargeCommitProgram.context;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Commits of many rows, in a cache that is smaller than they are. */
@Tag("full")
@Timeout(300)
final class LargeCommitTest {
    @TempDir
    private Path dir;

    private Cairn openLarge() {
        return Cairn.open(context(dir.resolve("data")).set("snapshot.trigger.ratio", "0"));
    }

    /** Returns the generation that all rows have, or 0 if there are no rows. */
    private static int generation(final KeyValueStore store) {
        final byte[] first = store.get(bytes(0));
        int count = 0;
        try (RowIterator rows = store.iterate(KeyRange.all())) {
            for (; rows.hasNext(); count++) {
                assertArrayEquals(first, rows.next().value());
            }
        }
        assertEquals(first == null ? 0 : ROWS, count);
        return first == null ? 0 : ByteBuffer.wrap(first).getInt();
    }

    private int generationOf(final String name) {
        try (Cairn store = Cairn.open(context(dir.resolve(name)))) {
            return generation(store);
        }
    }

    /** Reads a stream up to an index, and returns the number of changes of each entry that has any. */
    private static List<Integer> changeCounts(final ChangeStream stream, final long lastIndex) {
        final Map<Long, Integer> counts = new TreeMap<>();
        final KeyValueChanges handler = new KeyValueChanges(change -> counts.merge(change.index(), 1, Integer::sum));
        try (stream) {
            while (stream.nextIndex() <= lastIndex) {
                assertTrue(stream.poll(handler, 1, Duration.ofSeconds(1)) >= 0);
            }
        }
        return List.copyOf(counts.values());
    }

    /** The kills are spread over the second commit, which takes about half as long as the first. {@code -Dlarge.kills} gives more. */
    @Test
    void shouldBeWholeOrAbsentAfterAKill() throws IOException, InterruptedException {
        final int kills = Integer.getInteger("large.kills", 2);
        for (int kill = 0; kill < kills; kill++) {
            final List<String> output = writeAndKill(dir.resolve("killed" + kill), (kill + 0.1) / kills / 2);
            final int found = generationOf("killed" + kill);
            assertTrue(output.contains("begin " + found), () -> found + " after " + output);
            assertFalse(output.contains("done " + (found + 1)), () -> found + " after " + output);
            System.out.println("killed after '" + output.get(output.size() - 1) + "', found generation " + found);
        }
    }

    private static List<String> writeAndKill(final Path data, final double share) throws IOException, InterruptedException {
        final Process child = new ProcessBuilder(
            Jdks.CURRENT.resolve("bin/java").toString(), "--add-exports=java.base/jdk.internal.misc=ALL-UNNAMED", "-XX:+UseSerialGC", "-Xmx96m",
            "-XX:TieredStopAtLevel=1", "-cp", System.getProperty("java.class.path"), LargeCommitProgram.class.getName(), data.toString())
            .redirectErrorStream(true).start();
        final List<String> output = new ArrayList<>();
        try (BufferedReader lines = child.inputReader()) {
            long startNs = 0;
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                output.add(line);
                if (line.equals("begin 1")) {
                    startNs = System.nanoTime();
                } else if (line.equals("begin 2")) {
                    LockSupport.parkNanos((long)(share * (System.nanoTime() - startNs)));
                    child.toHandle().destroyForcibly();
                }
            }
        } finally {
            child.destroyForcibly().waitFor();
        }
        assertTrue(output.contains("begin 2"), output::toString);
        return output;
    }

    @Test
    void shouldBeWholeOrAbsentInAStreamABackupAndACheckpoint() {
        final Backup backup = new Backup(dir.resolve("backup")).includeLog(true);
        final long index;
        // A cache that holds the rows, so that no snapshot takes the place of their entry.
        try (Cairn store = Cairn.open(new EngineContext().dataDirectory(dir.resolve("data")).set("snapshot.trigger.ratio", "0"))) {
            final long first = store.engine().takeSnapshot().join().index() + 1;
            index = store.write(batch(ROWS, 1)).index();
            final WriteBatch failing = new WriteBatch().ifAbsent(bytes(ROWS - 1));
            IntStream.range(0, ROWS).forEach(i -> failing.delete(bytes(i)));
            assertEquals(List.of(ROWS), changeCounts(EngineAccess.subscribe(store.engine(), first), store.write(failing).index()));
        }
        backup.take(dir.resolve("data"));
        assertEquals(List.of(), backup.verify());
        backup.restoreUntil(context(dir.resolve("before")), null, index - 1);
        assertEquals(0, generationOf("before"));
        assertTrue(backup.restore(context(dir.resolve("after"))).snapshot().index() < index);
        assertEquals(1, generationOf("after"));
        new Checkpoint(dir.resolve("checkpoint")).take(dir.resolve("data"));
        try (KeyValueStore copy = Cairn.openReadOnly(dir.resolve("checkpoint"))) {
            assertEquals(1, generation(copy));
        }
    }

    @Test
    void shouldCommitATransactionOfManyScansAndWritesUnlessOneScanHasAPhantom() {
        try (Cairn store = openLarge(); OpenTransaction late = store.begin()) {
            for (int i = 5_000; i > 0; i--) {
                assertEquals(List.of(), late.scan(KeyRange.prefix(bytes(ROWS - 2 + i))));
            }
            late.put(bytes(-1), bytes(1));
            store.runTransaction(tx -> {
                for (int i = 0; i < ROWS; i++) {
                    tx.put(bytes(i), bytes(1 + (i % 10 == 0 ? tx.scan(KeyRange.prefix(bytes(i))).size() : 0)));
                }
            });
            assertEquals(ApplyStatus.NOT_MATCHED, assertThrows(KeyValueException.class, late::commit).status());
            assertEquals(1, generation(store));
        }
    }

    @Test
    void shouldStartSmallAndTakeACommitOfExactlyTheLimit() {
        final WriteBatch batch = new WriteBatch();
        IntStream.range(0, 65_000).forEach(i -> batch.put(bytes(i), new byte[1_000]));
        batch.put(bytes(-1), new byte[(64 << 20) - batch.lengthBytes() - 25]);
        assertEquals(64 << 20, batch.lengthBytes());
        try (Cairn store = openLarge()) {
            store.put(bytes(0), bytes(0));
            assertTrue(Stream.of(dir.resolve("data/wal").toFile().listFiles()).mapToLong(File::length).sum() < 8 << 20);
            assertTrue(store.write(batch).isApplied());
            assertRefused(store, batch.delete(bytes(0)), "65002 operations and 0 conditions in 67108889 bytes, and wal.record.max is 67108864");
            assertEquals(65_001, store.count());
        }
    }

    /** Older clients cannot watch a larger batch, and a full disk has no room for one. */
    @Test
    void shouldMakeNoLargeCommitWhenItDividesRowsItself() {
        final List<Index<String, ?>> indexes = new ArrayList<>();
        IntStream.range(0, 17).forEach(i -> indexes.add(Index.of("index" + i, KeyCodec.STRING, (String value) -> value)));
        final Map<Long, String> rows = new TreeMap<>();
        IntStream.range(0, 256).forEach(i -> rows.put((long)i, "value"));
        try (Cairn store = openLarge()) {
            final TypedTable<Long, String> table = store.table("indexed", KeyCodec.LONG, Codec.STRING, indexes);
            final long first = store.put(bytes(0), bytes(0));
            table.putAll(rows);
            assertEquals(rows.size(), table.deleteRange(KeyRange.all()));
            final List<Integer> counts = changeCounts(EngineAccess.subscribe(store.engine(), first), store.put(bytes(0), bytes(0)));
            assertTrue(counts.stream().allMatch(count -> count <= Limits.BATCH_OPERATIONS_MAX), counts::toString);
        }
    }

    private static void assertRefused(final KeyValueStore store, final WriteBatch batch, final String text) {
        final KeyValueException refusal = assertThrows(KeyValueException.class, () -> store.write(batch));
        assertEquals(ApplyStatus.BATCH_TOO_LARGE, refusal.status());
        assertTrue(refusal.getMessage().contains(text), refusal::getMessage);
    }

    @Test
    void shouldBeAbsentOnAFullDiskAndWholeOnceThereIsRoom() {
        final WriteBatch batch = batch(ROWS, 1);
        try (VolumeRig rig = new VolumeRig(1, 16 << 20).set("wal.record.max", "64m").set("state.memory.max", "256m")) {
            Stream.of("wal.segment.size", "ingress.ring.size", "reply.ring.size", "cluster.log.term").forEach(key -> rig.set(key, "auto"));
            rig.launch();
            assertEquals(ReplyStatus.NO_SPACE, write(rig, batch));
            assertEquals(ReplyStatus.OK, write(rig, new WriteBatch().ifCount(new byte[0], new byte[0], 0).put(bytes(0), bytes(0))));
            rig.disks[0].capacityBytes(128 << 20);
            rig.driveFor(2_000);
            assertEquals(ReplyStatus.OK, write(rig, batch));
            // A compaction ends the long segment, so the next commit finds a short and empty one.
            rig.await(rig.members[0].compact());
            assertEquals(ReplyStatus.OK, write(rig, batch.put(bytes(ROWS), bytes(1))));
            rig.crash(0, true);
            rig.launch(0);
            assertEquals(ReplyStatus.OK, write(rig, new WriteBatch().ifCount(new byte[0], new byte[0], ROWS + 1)));
        }
    }

    private static int write(final VolumeRig rig, final WriteBatch batch) {
        return rig.call(client -> client.command(batch.buffer(), 0, batch.lengthBytes()));
    }

    /** The quorum needs both members. First the leader is slow, and then the follower. */
    @Test
    void shouldKeepTheLeaderThroughTheLargestCommitOfACluster() {
        final WriteBatch largest = new WriteBatch();
        new SplittableRandom(1).ints(Limits.CLUSTER_BATCH_ROWS_MAX).forEach(i -> largest.put(0, bytes(i), new byte[73], Duration.ofDays(1)));
        try (HandDrivenCluster cluster = new HandDrivenCluster(dir, 2, 2).set("state.memory.max", "1g")) {
            Stream.of("wal.record.max", "wal.segment.size", "ingress.ring.size", "reply.ring.size").forEach(key -> cluster.set(key, "auto"));
            IntStream.range(0, 2).forEach(cluster::launch);
            cluster.lead(0);
            cluster.driveUntil("the level is raised", () -> cluster.status(0).configuration().featureLevel() == FeatureLevel.CURRENT);
            final long term = cluster.status(0).term();
            for (int slow = 0; slow < 2; slow++) {
                final long cycleMs = commitSlowly(cluster, slow, largest);
                assertTrue(cycleMs > 1_200, "applying must outlast the election timeout, but took " + cycleMs + " ms");
                cluster.awaitEqualStates();
                assertEquals(term, cluster.status(1).term());
            }
        }
    }

    /**
     * Whenever the slow member reads its clock, the other runs on for half a millisecond of virtual time. So the load of this machine does not count.
     *
     * @return the slow member's longest duty cycle, in virtual milliseconds.
     */
    private static long commitSlowly(final HandDrivenCluster cluster, final int slow, final WriteBatch batch) {
        final StorageEngine leader = cluster.member(0);
        final StorageEngine follower = cluster.member(1);
        final long[] reads = {0};
        final long[] committedIndex = {Long.MAX_VALUE};
        long cycleMs = 0;
        cluster.onClockRead(id -> {
            if (id == slow && ++reads[0] % 2 == 0) {
                cluster.driveWithout(slow, 1);
                assertTrue(leader.isLeader());
                assertEquals(0, EngineAccess.control(slow == 0 ? follower : leader).status().leader());
            }
        });
        try (AsyncKeyValue client = leader.newClient()) {
            assertTrue(client.command(batch.buffer(), 0, batch.lengthBytes()) >= 0);
            for (int cycle = 0; follower.appliedIndex() < committedIndex[0]; cycle++) {
                assertTrue(cycle < 100_000, "no reply");
                reads[0] = 0;
                cluster.cycle();
                client.poll((id, status, index, body, offset, length) -> {
                    assertEquals(ReplyStatus.OK, status);
                    committedIndex[0] = index;
                }, 1);
                cycleMs = Math.max(cycleMs, reads[0] / 2);
            }
        } finally {
            cluster.onClockRead(id -> { });
        }
        return cycleMs;
    }

    @Test
    void shouldTellARemoteClientTheLimitsAndStreamItsLargestCommit() {
        final int rows = Limits.CLUSTER_BATCH_ROWS_MAX;
        try (Members members = new Members()) {
            members.launch(dir, false, 1);
            Members.await(() -> members.status(members.leader()).configuration().featureLevel() == FeatureLevel.CURRENT);
            try (CairnClient client = CairnClient.connect(members.context().bufferLength(16 << 20)); KeyValueStore store = client.keyValueStore()) {
                assertRefused(store, batch(rows + 1, 1), "a cluster allows 16384 operations and conditions");
                assertRefused(store, batch(60_000, 1), "in 1740016 bytes, and wal.record.max is 1607680");
                final long index = store.write(batch(rows, 1)).index();
                assertEquals(List.of(rows), changeCounts(client.subscribe(index).requireHistory(client.historyId()), index));
            }
        }
    }
}
