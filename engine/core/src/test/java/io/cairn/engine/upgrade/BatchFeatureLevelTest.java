package io.cairn.engine.upgrade;

import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.fixture.HandDrivenCluster;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Limits;
import io.cairn.fsm.command.RowDigest;
import io.cairn.fsm.rules.FeatureLevel;
import org.agrona.collections.MutableInteger;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Newer kinds of batch, long keys and page format 2 are not used until every member supports them. An older member would answer such a command with
 * {@code BAD_COMMAND} and diverge, and it cannot read that format.
 */
@Timeout(60)
final class BatchFeatureLevelTest {
    private static final byte[] KEY = {1};

    private static int write(final HandDrivenCluster cluster, final WriteBatch batch) {
        final MutableInteger result = new MutableInteger();
        try (AsyncKeyValue client = cluster.member(cluster.leader()).newClient()) {
            assertTrue(client.command(batch.buffer(), 0, batch.lengthBytes()) >= 0);
            cluster.driveUntil("a reply", () -> {
                client.poll((id, status, index, body, offset, length) -> result.set(status), 1);
                return client.inFlight() == 0;
            });
        }
        return result.get();
    }

    @Test
    void shouldRefuseALargeBatchAsAnOlderLeaderDoesUntilEveryMemberIsUpgraded(@TempDir final Path dir) {
        final WriteBatch batch = new WriteBatch();
        for (int i = 0; i <= Limits.BATCH_RANGES_MAX; i++) {
            batch.ifCount(KEY, KEY, 0);
        }
        try (HandDrivenCluster cluster = new HandDrivenCluster(dir, 2, 2).set("wal.record.max", "6k")) {
            cluster.advertise(0, FeatureLevel.INDEX_NOTES);
            cluster.advertise(1, FeatureLevel.INDEX_NOTES);
            cluster.launch(0);
            cluster.launch(1);
            cluster.lead(0);
            cluster.advertise(0, FeatureLevel.CURRENT);
            cluster.driveFor(1_000);
            assertEquals(ApplyStatus.BATCH_TOO_LARGE, write(cluster, batch.put(KEY, KEY)));

            cluster.advertise(1, FeatureLevel.CURRENT);
            cluster.driveFor(1_000);
            assertEquals(ReplyStatus.OK, write(cluster, batch));
            cluster.awaitEqualStates();
        }
    }

    @Test
    void shouldLimitTheCountedKeysAsAnOlderLeaderDoesUntilEveryMemberIsUpgraded(@TempDir final Path dir) {
        final WriteBatch allowed = new WriteBatch().ifCount(KEY, KEY, Limits.BATCH_COUNTED_KEYS_MAX).put(KEY, KEY);
        final WriteBatch beyond = new WriteBatch().ifCount(KEY, KEY, Limits.BATCH_COUNTED_KEYS_MAX + 1).put(KEY, KEY);
        try (HandDrivenCluster cluster = new HandDrivenCluster(dir, 2, 2)) {
            cluster.advertise(0, FeatureLevel.CHECKED_WRITES);
            cluster.advertise(1, FeatureLevel.CHECKED_WRITES);
            cluster.launch(0);
            cluster.launch(1);
            cluster.lead(0);
            cluster.advertise(0, FeatureLevel.CURRENT);
            cluster.driveFor(1_000);
            assertEquals(ApplyStatus.NOT_MATCHED, write(cluster, allowed));
            final long index = cluster.member(0).committedIndex();
            assertEquals(ApplyStatus.BATCH_TOO_LARGE, write(cluster, beyond));
            assertEquals(index, cluster.member(0).committedIndex());

            cluster.advertise(1, FeatureLevel.CURRENT);
            cluster.driveFor(1_000);
            assertEquals(ApplyStatus.NOT_MATCHED, write(cluster, beyond));
            cluster.awaitEqualStates();
        }
    }

    @Test
    void shouldRefuseDigestsWithoutLoggingThemUntilEveryMemberIsUpgraded(@TempDir final Path dir) {
        final UnsafeBuffer key = new UnsafeBuffer(KEY);
        final RowDigest digests = new RowDigest();
        final WriteBatch empty = new WriteBatch().ifRange(0, key, 0, 1, key, 0, 0, digests, new RowDigest.Range()).put(KEY, KEY);
        final WriteBatch tooLarge =
            new WriteBatch().ifDigest(0, key, 0, 1, digests, 0, Limits.CLUSTER_BATCH_DIGESTED_BYTES_MAX + 1, RowDigest.ANY_EXPIRY);
        try (HandDrivenCluster cluster = new HandDrivenCluster(dir, 2, 2)) {
            cluster.advertise(0, FeatureLevel.INDEX_NOTES);
            cluster.advertise(1, FeatureLevel.INDEX_NOTES);
            cluster.launch(0);
            cluster.launch(1);
            cluster.lead(0);
            cluster.advertise(0, FeatureLevel.CURRENT);
            for (final int level : List.of(FeatureLevel.INDEX_NOTES, FeatureLevel.ADMITTED_TIMERS)) {
                cluster.advertise(1, level);
                cluster.driveFor(1_000);
                final long index = cluster.member(0).committedIndex();
                assertEquals(ReplyStatus.UNSUPPORTED, write(cluster, empty));
                assertEquals(ReplyStatus.UNSUPPORTED, write(cluster, tooLarge));
                assertEquals(index, cluster.member(0).committedIndex());
            }

            cluster.advertise(1, FeatureLevel.CURRENT);
            cluster.driveFor(1_000);

            assertEquals(ReplyStatus.OK, write(cluster, empty));
            assertEquals(ApplyStatus.NOT_MATCHED, write(cluster, empty));
            assertEquals(ApplyStatus.BATCH_TOO_LARGE, write(cluster, tooLarge));
            cluster.awaitEqualStates();
        }
    }

    @Test
    void shouldRefuseNewOperationsUntilEveryMemberUnderstandsThem(@TempDir final Path dir) {
        final List<WriteBatch> batches = List.of(
            new WriteBatch().increment(KEY, 1), new WriteBatch().deleteRange(KEY, new byte[0]), new WriteBatch().ifCount(KEY, new byte[0], 0),
            new WriteBatch().put(new byte[1_025], KEY));
        try (HandDrivenCluster cluster = new HandDrivenCluster(dir, 2, 2)) {
            cluster.advertise(1, FeatureLevel.BASE);
            cluster.advertise(0, FeatureLevel.BASE);
            cluster.launch(0);
            cluster.launch(1);
            cluster.lead(0);
            cluster.advertise(0, FeatureLevel.CURRENT);
            cluster.driveFor(1_000);
            batches.forEach(batch -> assertEquals(ReplyStatus.UNSUPPORTED, write(cluster, batch)));
            assertEquals(ReplyStatus.OK, write(cluster, new WriteBatch().ifAbsent(KEY).delete(KEY)));
            assertEquals(ReplyStatus.OK, write(cluster, new WriteBatch().put(new byte[1_024], new byte[2_100])));
            assertEquals(1, cluster.takeSnapshot(1).formatVersion());
            cluster.stop(1);
            cluster.launch(1);
            cluster.lead(0);
            cluster.put(1);
            assertEquals(1, cluster.takeSnapshot(1).formatVersion());

            cluster.advertise(1, FeatureLevel.CURRENT);
            cluster.driveFor(1_000);
            assertEquals(3, cluster.takeSnapshot(1).formatVersion());
            batches.forEach(batch -> assertEquals(ReplyStatus.OK, write(cluster, batch)));
            cluster.awaitEqualStates();
        }
    }
}
