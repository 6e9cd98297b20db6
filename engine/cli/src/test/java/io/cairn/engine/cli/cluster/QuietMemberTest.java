package io.cairn.engine.cli.cluster;

import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.cli.CairnProcess;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.status.CounterSample;
import io.cairn.engine.status.CountersView;
import io.cairn.engine.status.EngineCounter;
import io.cairn.fsm.lease.LeaseCommands;
import io.cairn.fsm.lease.LeaseRules;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;

import static org.junit.jupiter.api.Assertions.assertTrue;

/** The driver of {@code cairn node} reads a socket only when a datagram has arrived, unlike that of a member in the test's process. */
@Tag("full")
@Timeout(300)
final class QuietMemberTest {
    @TempDir
    private Path dir;

    /** A leader that took its silent socket for a backlog would postpone the lease by a minute. */
    @Test
    void shouldEndADeadClientsLeaseWhenNoOtherClientIsConnected() throws IOException {
        final String endpoint = "127.0.0.1:" + Members.freePorts(10);
        try (CairnProcess member = CairnProcess.start(dir, Map.of("CAIRN_JVM_OPTS", "-XX:TieredStopAtLevel=1"),
            "node", "--id", "0", "--members", "0=" + endpoint, "--bootstrap", "--data-dir", dir.resolve("data").toString())) {
            assertTrue(member.readLine().startsWith("READY"));
            try (CairnClient cluster = CairnClient.connect(new CairnClientContext().cluster(endpoint)); AsyncKeyValue client = cluster.newClient()) {
                final byte[] grant = LeaseCommands.grant(LeaseRules.idOf(1), 3_000);
                // A new cluster refuses leases until it has raised its feature level.
                Members.await(() -> {
                    if (client.inFlight() == 0) {
                        client.command(new UnsafeBuffer(grant), 0, grant.length);
                    }
                    client.poll((id, status, index, body, offset, length) -> { }, 1, 1_000_000);
                    return leaseCount() == 1;
                });
            }
            final long startNs = System.nanoTime();
            Members.await(() -> leaseCount() == 0);
            assertTrue(System.nanoTime() - startNs < TimeUnit.MINUTES.toNanos(1));
        }
    }

    private long leaseCount() {
        try (CountersView view = CountersView.open(dir.resolve("data").resolve("counters.dat"))) {
            return view.samples().stream().filter(sample -> sample.counter() == EngineCounter.LEASES).mapToLong(CounterSample::value).sum();
        }
    }
}
