package io.cairn.bench.baseline;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

@Timeout(20)
final class ConcurrentFsyncTest {
    private final IOException failure = new IOException("disk failed");

    @Test
    void shouldStopAllThreadsWhenOneFailsWhileTheOthersAreInTheirFsync() {
        assertSame(failure, assertThrows(IOException.class, () -> ConcurrentFsync.time(3, 5, thread -> {
            if (thread == 0) {
                throw failure;
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(50));
        })));
    }

    @Test
    void shouldStopAllThreadsWhenAnMsyncFails() {
        assertThrows(IOException.class, () -> ConcurrentFsync.time(3, 5, thread -> {
            if (thread == 0) {
                throw new UncheckedIOException(failure);
            }
        }));
    }
}
