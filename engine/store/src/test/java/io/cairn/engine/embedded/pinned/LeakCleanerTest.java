package io.cairn.engine.embedded.pinned;

import org.junit.jupiter.api.Test;

import java.lang.ref.Cleaner;
import java.util.concurrent.atomic.AtomicInteger;

import static org.junit.jupiter.api.Assertions.assertEquals;

final class LeakCleanerTest {
    @Test
    void shouldWorkWithoutAThreadAndStartOneLater() {
        final AtomicInteger starts = new AtomicInteger();
        final AtomicInteger releases = new AtomicInteger();
        final Cleaner started = Cleaner.create();
        final LeakCleaner cleaner = new LeakCleaner(() -> {
            if (starts.incrementAndGet() == 1) {
                throw new OutOfMemoryError("unable to create native thread");
            }
            return started;
        });

        final Cleaner.Cleanable first = cleaner.register(this, releases::incrementAndGet);
        first.clean();
        first.clean();
        assertEquals(1, releases.get());

        cleaner.register(this, releases::incrementAndGet).clean();
        cleaner.register(this, releases::incrementAndGet).clean();
        assertEquals(3, releases.get());
        assertEquals(2, starts.get());
    }
}
