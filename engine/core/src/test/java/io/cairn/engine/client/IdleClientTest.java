package io.cairn.engine.client;

import io.cairn.engine.CairnClient;
import io.cairn.engine.fixture.DistantMember;
import io.cairn.engine.fixture.Members;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

import static org.junit.jupiter.api.Assertions.assertEquals;

@Tag("full")
@Timeout(120)
final class IdleClientTest {
    /** With all of Aeron's frames and five heartbeats a second, two seconds take over 80 datagrams. */
    @Test
    void shouldExchangeFewDatagramsAndStillRepairALoss(@TempDir final Path dir) {
        try (DistantMember member = new DistantMember(dir, engine -> { });
            CairnClient client = CairnClient.connect(member.context().livenessTimeout(Duration.ofSeconds(30)));
            KeyValueStore store = client.keyValueStore()) {
            assertEquals(1, store.increment(new byte[1], 1));
            final AtomicInteger datagrams = new AtomicInteger();
            member.relay.drop(port -> datagrams.incrementAndGet() < 0);
            Members.await(() -> {
                datagrams.set(0);
                for (final long startNs = System.nanoTime(); System.nanoTime() - startNs < 2_000_000_000L;) {
                    LockSupport.parkNanos(50_000_000);
                }
                return datagrams.get() < 20;
            });
            member.cut(Duration.ofMillis(150));
            assertEquals(2, store.increment(new byte[1], 1));
        }
    }
}
