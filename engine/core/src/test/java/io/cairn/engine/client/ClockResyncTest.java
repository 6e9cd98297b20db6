package io.cairn.engine.client;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.fixture.HandDrivenCluster;
import io.cairn.fsm.lease.LeaseCommands;
import io.cairn.fsm.lease.LeaseRules;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** The operator's remedy for log time that a wrong clock has shifted, on a cluster that keeps serving. */
@Tag("full")
final class ClockResyncTest {
    private static final long LEASE_ID = LeaseRules.FIRST_ID;

    @ParameterizedTest
    @ValueSource(longs = {-30_000, 3_600_000})
    void shouldReturnToTheWallClockInARollingRestartAndKeepALease(final long correctionMs, @TempDir final Path dir) {
        try (HandDrivenCluster cluster = new HandDrivenCluster(dir, 3, 3).set("durability", "os")) {
            IntStream.range(0, 3).forEach(cluster::launch);
            cluster.lead(2);
            cluster.driveFor(3_000);
            cluster.command(LeaseCommands.grant(LEASE_ID, 80_000));
            cluster.stepWallClocks(correctionMs);
            cluster.driveFor(5_000);
            assertEquals(3, countWarnings(cluster));

            cluster.set("log.time.resync", "true");
            for (int id = 0; id < 3; id++) {
                cluster.stop(id);
                cluster.launch(id);
                cluster.driveFor(2_000);
            }
            cluster.driveFor(60_000);

            assertEquals(0, countWarnings(cluster));
            cluster.command(LeaseCommands.renew(LEASE_ID));
            cluster.awaitEqualStates();
        }
    }

    private static long countWarnings(final HandDrivenCluster cluster) {
        return IntStream.range(0, 3).filter(id -> EngineAccess.control(cluster.member(id)).notice().contains("log.time.resync")).count();
    }
}
