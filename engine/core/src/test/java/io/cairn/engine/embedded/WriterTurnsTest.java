package io.cairn.engine.embedded;

import org.junit.jupiter.api.Test;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

class WriterTurnsTest {
    private final AtomicBoolean isBusy = new AtomicBoolean(true);
    private final AtomicInteger looks = new AtomicInteger();
    private final WriterTurns turns = new WriterTurns(() -> looks.incrementAndGet() > 0 && isBusy.get());

    /** A thread whose turn it is goes ahead without looking at the engine. */
    private boolean hasTheTurn() {
        final int before = looks.get();
        turns.await();
        return looks.get() == before;
    }

    private void collide(final int commands) {
        for (int i = 0; i < commands; i++) {
            turns.await();
        }
    }

    @Test
    void shouldHandTheTurnOnOnceCommandsKeepColliding() throws Exception {
        collide(16);
        assertTrue(hasTheTurn());

        final long startNs = System.nanoTime();
        final boolean hasTakenOver = CompletableFuture.supplyAsync(() -> {
            turns.await();
            return hasTheTurn();
        }).get(1, TimeUnit.MINUTES);

        assertTrue(hasTakenOver);
        assertTrue(System.nanoTime() - startNs >= TimeUnit.MICROSECONDS.toNanos(200));
    }

    @Test
    void shouldOutlastOneIdleHolderOnceTurnsHaveGrown() throws Exception {
        collide(16);
        for (int turn = 0; turn < 12; turn++) {
            assertTrue(anotherThreadGetsTheTurn());
        }
        isBusy.set(false);

        assertTrue(anotherThreadGetsTheTurn());
        assertTrue(anotherThreadGetsTheTurn());
        assertFalse(anotherThreadGetsTheTurn());
    }

    @Test
    void shouldServeOtherThreadsWhileAFastHolderNeverPauses() throws Exception {
        final AtomicBoolean isDone = new AtomicBoolean();
        collide(16);
        final CompletableFuture<Void> writer = CompletableFuture.runAsync(() -> {
            while (!isDone.get()) {
                turns.await();
            }
        }, task -> new Thread(task).start());
        try {
            for (int turn = 0; turn < 20; turn++) {
                CompletableFuture.runAsync(turns::await, task -> new Thread(task).start()).get(1, TimeUnit.MINUTES);
            }
        } finally {
            isDone.set(true);
        }
        writer.get(1, TimeUnit.MINUTES);
        assertTrue(anotherThreadGetsTheTurn());
    }

    private boolean anotherThreadGetsTheTurn() throws Exception {
        return CompletableFuture.supplyAsync(() -> {
            turns.await();
            return hasTheTurn();
        }, task -> new Thread(task).start()).get(1, TimeUnit.MINUTES);
    }

    @Test
    void shouldEndTheTurnsWhenTheirHolderStopsWriting() throws Exception {
        collide(16);
        isBusy.set(false);

        CompletableFuture.runAsync(turns::await).get(1, TimeUnit.MINUTES);

        looks.set(0);
        collide(100);
        assertEquals(100, looks.get());
    }
}
