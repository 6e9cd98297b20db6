package io.cairn.engine.cli.store;

import io.cairn.engine.StorageEngine.Digest;
import io.cairn.engine.cli.command.CliFailure;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

/** The wait for a cluster's digest ends at {@code --timeout}. */
@Timeout(value = 20, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class DigestTimeoutTest {
    private static final long TIMEOUT_NS = TimeUnit.MILLISECONDS.toNanos(20);

    @Test
    void shouldRetryAStaleDigestOnlyUntilTheDeadline() {
        final AtomicLong index = new AtomicLong();
        assertEquals(3, KvCluster.awaitDigest(() -> new Digest(index.incrementAndGet(), 0), 3, System.nanoTime() + 500 * TIMEOUT_NS).index());
        assertThrows(CliFailure.class, () -> KvCluster.awaitDigest(() -> new Digest(2, 0), 3, System.nanoTime() + TIMEOUT_NS));
    }
}
