package io.cairn.engine.cli;

import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.fixture.DistantMember;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.lease.Leases;
import io.cairn.fsm.rules.FeatureLevel;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

@Tag("full")
@Timeout(120)
final class DistantClusterTest {
    @TempDir
    Path dir;
    private DistantMember member;
    private String cluster;

    @BeforeEach
    void launch() {
        member = new DistantMember(dir, engine -> { });
        cluster = "--cluster=" + member.endpoint();
    }

    @AfterEach
    void close() {
        member.close();
    }

    @Test
    void shouldShowTheStatusOfAClusterThatAnswersLate() {
        final AtomicLong firstNs = new AtomicLong();
        member.relay.drop(port -> firstNs.compareAndSet(0, System.nanoTime()) || System.nanoTime() - firstNs.get() < 2_200_000_000L);

        // Every attempt meets the gap. On a busy machine one may use up the rest of its timeout too.
        Members.await(() -> {
            firstNs.set(0);
            final CliRun run = CliRun.of("cluster", "status", cluster);
            return run.code == 0 && run.out.contains("leader");
        });
    }

    @Test
    void shouldTellTheHolderOfALockAndAWaiterThatTheyAreCutOff() throws IOException, InterruptedException {
        Members.await(() -> member.members.status(0).configuration().featureLevel() >= FeatureLevel.LEASES);
        final Path held = dir.resolve("held");
        final CompletableFuture<CliRun> holder = CompletableFuture.supplyAsync(
            () -> CliRun.of("lock", cluster, "--ttl=12s", "job", "--", "sh", "-c", ": > \"$0\"; exec sleep 100", held.toString()));
        Members.await(() -> Files.exists(held));
        try (CairnProcess waiter = CairnProcess.start(dir, Map.of(), "lock", cluster, "--ttl=12s", "job", "--", "true");
            KeyValueStore store = member.members.engine(0).keyValueStore()) {
            Members.await(() -> store.table(Leases.LOCKS_TABLE).count() == 2);
            member.relay.drop(port -> true);

            // Sooner than one request of the client times out.
            final CliRun run = holder.orTimeout(29, TimeUnit.SECONDS).join();
            assertEquals(1, run.code);
            assertTrue(run.err.contains("could not be renewed in time"), run.err);
            Members.await(() -> assertDoesNotThrow(waiter::errors).contains("still waiting for lock 'job'"));
        }
    }
}
