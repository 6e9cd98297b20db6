package io.cairn.engine.cluster;

import io.cairn.engine.EngineInternals;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.fixture.HandDrivenCluster;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;

import static org.junit.jupiter.api.Assertions.assertTrue;

/** A follower whose {@code wal.record.max} is lower than the leader's. */
final class FollowerRecordLimitTest {
    @Test
    void shouldNameTheSettingAndCatchUpOnceItIsRaised(@TempDir final Path dir) {
        try (HandDrivenCluster cluster = new HandDrivenCluster(dir, 3, 3).set("durability", "os")) {
            cluster.launch(2);
            cluster.set("wal.record.max", "8k").launch(1);
            cluster.launch(0);
            cluster.lead(0);
            final UnsafeBuffer bytes = new UnsafeBuffer(new byte[6_000]);
            try (AsyncKeyValue client = cluster.member(0).newClient()) {
                client.put(AsyncKeyValue.DEFAULT_TABLE, bytes, 0, 1, bytes, 0, bytes.capacity());
                cluster.driveUntil("member 2 reports it", () -> cluster.member(2).errorCount() > 0);
            }
            assertTrue(EngineInternals.errors(cluster.member(2)).toString().contains("wal.record.max"));
            cluster.stop(2);
            cluster.launch(2);
            cluster.awaitEqualStates();
        }
    }
}
