package io.cairn.threads;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.net.URL;
import java.net.URLClassLoader;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

@Timeout(60)
final class SharedTaskTest {
    private final BlockingQueue<Throwable> errors = new LinkedBlockingQueue<>();
    private final List<SharedTask> tasks = new ArrayList<>();
    private final Semaphore runs = new Semaphore(0);

    @AfterEach
    void closeTasks() {
        tasks.forEach(SharedTask::close);
        assertNull(errors.peek());
    }

    @Test
    void shouldLoseNoWakeUpWhenItComesAsTheStepEnds() {
        final AtomicInteger asked = new AtomicInteger();
        final AtomicInteger seen = new AtomicInteger();
        final SharedTask task = start(() -> {
            seen.set(asked.get());
            return SharedTask.NEVER;
        });
        for (int i = 1; i <= 300; i++) {
            asked.set(i);
            task.wake();
            while (seen.get() != i) {
                assertFalse(Thread.interrupted(), "wake-up " + i + " was lost");
                Thread.yield();
            }
        }
    }

    @Test
    void shouldRunAgainAfterItsDelayAndNotBefore() throws InterruptedException {
        final BlockingQueue<Long> times = new LinkedBlockingQueue<>();
        final AtomicInteger count = new AtomicInteger();
        final long[] delaysNs = {6_000_000, 30_000_000, SharedTask.NEVER};
        start(() -> {
            times.add(System.nanoTime());
            return delaysNs[count.getAndIncrement()];
        });
        final long firstNs = times.take();
        final long secondNs = times.take();
        assertTrue(secondNs - firstNs >= delaysNs[0]);
        assertTrue(times.take() - secondNs >= delaysNs[1]);
    }

    @Test
    void shouldRunOtherTasksWhileManyAreBlocked() throws InterruptedException {
        final CompletableFuture<Long> disk = new CompletableFuture<>();
        try {
            for (int i = 0; i < 20; i++) {
                start(() -> {
                    runs.release();
                    return disk.join();
                });
            }
            runs.acquire(20);
            start(() -> {
                runs.release();
                return 10_000_000;
            });
            runs.acquire(3);
            assertFalse(tasks.get(0).close(1_000_000));
        } finally {
            disk.complete(SharedTask.NEVER);
        }
        assertTrue(tasks.get(0).close(SharedTask.NEVER));
    }

    @Test
    void shouldWaitForTheStepWhenAnInterruptedThreadCloses() throws InterruptedException {
        final CompletableFuture<Long> end = new CompletableFuture<>();
        final SharedTask task = start(() -> {
            runs.release();
            return end.completeOnTimeout(0L, 50, TimeUnit.MILLISECONDS).join();
        });
        runs.acquire();
        Thread.currentThread().interrupt();
        task.close();
        assertTrue(Thread.interrupted());
        assertTrue(end.isDone());
    }

    @Test
    void shouldReportAFailureAndRunAgainWhenWoken() throws InterruptedException {
        final Error failure = new StackOverflowError();
        final SharedTask task = start(() -> {
            throw failure;
        });
        assertSame(failure, errors.take());
        task.wake();
        assertSame(failure, errors.take());
    }

    @Test
    void shouldInheritNothingFromTheThreadThatStartsIt() throws Exception {
        final InheritableThreadLocal<String> tenant = new InheritableThreadLocal<>();
        final CompletableFuture<List<Object>> plain = new CompletableFuture<>();
        final CompletableFuture<ClassLoader> kept = new CompletableFuture<>();
        try (URLClassLoader loader = new URLClassLoader(new URL[0])) {
            final Thread application = new Thread(new ThreadGroup("application"), () -> {
                tenant.set("a");
                start(() -> {
                    final Thread thread = Thread.currentThread();
                    plain.complete(Arrays.asList(tenant.get(), thread.getContextClassLoader(), thread.getThreadGroup().getParent()));
                    return SharedTask.NEVER;
                });
                tasks.add(new SharedTask("listener", () -> {
                    kept.complete(Thread.currentThread().getContextClassLoader());
                    return SharedTask.NEVER;
                }, errors::add).keepContextClassLoader().start());
            });
            application.setContextClassLoader(loader);
            application.start();
            application.join();
            assertEquals(Arrays.asList(null, SharedTask.class.getClassLoader(), null), plain.get());
            assertSame(loader, kept.get());
            tasks.get(1).close();
            assertTrue(Thread.getAllStackTraces().keySet().stream().noneMatch(thread -> thread.getContextClassLoader() == loader));
        }
    }

    @Test
    void shouldEndItsThreadsWithTheLastTaskAndStartNewOnesLater() throws Exception {
        for (int i = 0; i < 3; i++) {
            final CompletableFuture<Thread> worker = new CompletableFuture<>();
            final SharedTask task = start(() -> SharedTask.NEVER);
            final SharedTask once = SharedTask.runOnce("once", () -> worker.complete(Thread.currentThread()), errors::add);
            worker.get();
            once.close();
            assertTrue(worker.get().isAlive());
            task.close();
            assertFalse(worker.get().isAlive());
            assertTrue(Thread.getAllStackTraces().keySet().stream().noneMatch(thread -> thread.getName().equals("cairn-timer")));
        }
    }

    private SharedTask start(final SharedTask.Step step) {
        final SharedTask task = new SharedTask("task", step, errors::add);
        tasks.add(task);
        return task.start();
    }
}
