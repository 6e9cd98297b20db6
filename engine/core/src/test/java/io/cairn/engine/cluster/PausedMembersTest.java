package io.cairn.engine.cluster;

import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.fixture.HandDrivenCluster;
import io.cairn.engine.fixture.RowsMachine;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

/** A member does not take its own pause for the silence of the others. Time is virtual, and the timeouts are the defaults. */
@Tag("full")
final class PausedMembersTest {
    @Test
    void shouldKeepTheLeaderWhenAllPauseAndReplaceItWhenItPausesAlone(@TempDir final Path dir) {
        try (HandDrivenCluster cluster = new HandDrivenCluster(dir, 3, 3)) {
            IntStream.range(0, 3).forEach(cluster::launch);
            cluster.lead(0);
            cluster.awaitEqualStates();
            final long term = cluster.status(0).term();
            for (final long pauseMs : new long[] {800, 5_000, 3_600_000}) {
                cluster.advance(pauseMs);
                cluster.driveFor(1_000);
                cluster.put(1);
                assertEquals(term, cluster.status(0).term(), "after a pause of " + pauseMs + " ms");
            }

            cluster.driveWithout(0, 650);
            assertNotEquals(0, cluster.status(1).leader());
            assertNotEquals(0, cluster.status(2).leader());
        }
    }

    @Test
    void shouldSendHeartbeatsBetweenTheSlowEntriesOfACustomMachine(@TempDir final Path dir) {
        try (HandDrivenCluster cluster = new HandDrivenCluster(dir, 2, 2)) {
            cluster.machine("rows", () -> new RowsMachine(() -> cluster.driveWithout(0, 50))).launch(0);
            cluster.machine("rows", () -> new RowsMachine(() -> { })).launch(1);
            cluster.lead(0);
            cluster.awaitEqualStates();
            try (AsyncKeyValue client = cluster.member(0).newClient()) {
                IntStream.range(0, 16).forEach(i -> client.command(new UnsafeBuffer(new byte[Long.BYTES]), 0, Long.BYTES));
                cluster.driveUntil("all are applied", () -> {
                    client.poll((id, status, index, body, offset, length) -> assertEquals(ReplyStatus.OK, status), 16);
                    assertEquals(0, cluster.status(1).leader());
                    return client.inFlight() == 0;
                });
            }
        }
    }
}
