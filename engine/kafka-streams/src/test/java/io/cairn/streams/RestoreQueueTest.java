package io.cairn.streams;

import org.apache.kafka.streams.errors.ProcessorStateException;
import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class RestoreQueueTest {
    @Test
    void shouldGiveUpWaitingForABatchThatHangs() throws Exception {
        final RestoreQueue queue = new RestoreQueue("counts", Duration.ofMillis(10));
        final CompletableFuture<Void> begun = new CompletableFuture<>();
        final CompletableFuture<Void> disk = new CompletableFuture<>();
        // Without a free thread the caller applies its batch itself.
        new Thread(() -> queue.add(() -> {
            begun.complete(null);
            disk.join();
        })).start();
        try {
            begun.get(60, TimeUnit.SECONDS);
            final String message = assertThrows(ProcessorStateException.class, queue::await).getMessage();
            assertTrue(message.startsWith("Store counts has not applied"), message);
            assertFalse(queue.isEmpty());
        } finally {
            disk.complete(null);
        }
    }
}
