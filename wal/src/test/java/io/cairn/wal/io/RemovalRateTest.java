package io.cairn.wal.io;

import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class RemovalRateTest {
    private static final long MILLISECOND = 1_000_000;

    @Test
    void shouldForgetALargeBacklogOnceItIsFreed() {
        final RemovalRate rate = new RemovalRate();
        rate.spreadOver(1_000 * MILLISECOND);
        rate.addBytes(200 * GradualRemoval.CHUNK_BYTES);
        rate.onChunk(0);
        assertTrue(rate.allows(5 * MILLISECOND));

        rate.addBytes(-200 * GradualRemoval.CHUNK_BYTES);
        rate.addBytes(20 * GradualRemoval.CHUNK_BYTES);

        assertFalse(rate.allows(49 * MILLISECOND));
        assertTrue(rate.allows(50 * MILLISECOND));
    }
}
