package io.cairn.threads;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

@Timeout(60)
final class TaskScheduleTest {
    private static final long HOUR_NS = TimeUnit.HOURS.toNanos(1);

    private final TaskSchedule schedule = new TaskSchedule("test-schedule", SharedTask.Kind.APPLICATION, getClass().getClassLoader());
    private final List<String> ran = new CopyOnWriteArrayList<>();

    @AfterEach
    void close() {
        schedule.close();
    }

    @Test
    void shouldRunJobsByTheirTimesAndNeverEarly() throws ExecutionException, InterruptedException {
        final CompletableFuture<Void> mayBegin = new CompletableFuture<>();
        schedule.schedule(mayBegin::join, 0);
        schedule.schedule(() -> ran.add("never"), Long.MAX_VALUE);
        schedule.schedule(() -> ran.add("first"), 0);
        schedule.schedule(() -> ran.add("cancelled"), 0).cancel(false);
        final Future<?> failing = schedule.schedule(() -> ran.get(100), 0);
        final long startNs = System.nanoTime();
        final Future<?> last = schedule.schedule(() -> ran.add("last"), 20_000_000);
        mayBegin.complete(null);

        last.get();
        assertTrue(System.nanoTime() - startNs >= 20_000_000);
        assertEquals(List.of("first", "last"), ran);
        assertThrows(ExecutionException.class, failing::get);
    }

    @Test
    @Tag("full")
    void shouldWakeForAnEarlierJobAndStartAgainAfterItWasEmpty() throws ExecutionException, InterruptedException {
        final Future<?> distant = schedule.schedule(() -> ran.add("distant"), HOUR_NS);
        Thread.sleep(400);
        schedule.schedule(() -> ran.add("earlier"), 0).get();
        distant.cancel(false);
        Thread.sleep(600);
        schedule.schedule(() -> ran.add("again"), 0).get();
        assertEquals(List.of("earlier", "again"), ran);
    }

    @Test
    void shouldRunOnlyTheJobsThatWereDueAtTheClose() throws ExecutionException, InterruptedException {
        final CompletableFuture<Void> mayBegin = new CompletableFuture<>();
        schedule.schedule(mayBegin::join, 0);
        final Future<?> due = schedule.schedule(() -> ran.add("due"), 0);
        schedule.schedule(() -> ran.add("distant"), HOUR_NS);
        schedule.close();
        final Future<?> late = schedule.schedule(() -> ran.add("late"), 0);
        mayBegin.complete(null);

        due.get();
        assertThrows(TimeoutException.class, () -> late.get(50, TimeUnit.MILLISECONDS));
        assertEquals(List.of("due"), ran);
    }
}
