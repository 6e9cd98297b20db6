package io.cairn.engine.status;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.node.events.CollectedEvents;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.lang.ref.Reference;
import java.lang.ref.WeakReference;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Stores that share the threads of their monitors, events and callbacks. */
@Tag("full")
@Timeout(120)
final class IdleMonitoringTest {
    private static final byte[] KEY = {1};
    private static final int STORES = 12;
    private static final Set<String> SIDE_WORK = Set.of("cairn-monitor", "cairn-disk-usage", "cairn-events", "cairn-callbacks");

    @TempDir
    private Path dir;
    private final List<Cairn> stores = new ArrayList<>();
    private final CompletableFuture<Void> mayGoOn = new CompletableFuture<>();

    @AfterEach
    void close() {
        mayGoOn.complete(null);
        CollectedEvents.clear();
        stores.forEach(Cairn::close);
    }

    private Cairn open(final String name) {
        final Cairn store = Cairn.open(new EngineContext().dataDirectory(dir.resolve(name)).profile("small").set("durability", "os"));
        stores.add(store);
        return store;
    }

    private long counter(final String name, final EngineCounter counter) {
        try (CountersView view = CountersView.open(dir.resolve(name).resolve("counters.dat"))) {
            return view.samples().stream().filter(sample -> sample.counter() == counter).findFirst().orElseThrow().value();
        }
    }

    @Test
    void shouldHoldNoThreadForIdleStoresAndStillReportThemAsReady() {
        for (int i = 0; i < STORES; i++) {
            open("" + i).putAsync(KEY, KEY).join();
        }
        Members.await(() -> Thread.getAllStackTraces().keySet().stream().noneMatch(thread -> SIDE_WORK.contains(thread.getName())));
        for (int i = 0; i < STORES; i++) {
            final String name = "" + i;
            Members.await(() -> counter(name, EngineCounter.COMMANDS) > 0 && counter(name, EngineCounter.DISK_USED) > 0);
            assertTrue(stores.get(i).engine().status().isReady());
        }
    }

    @Test
    void shouldLetGoOfTheClassLoaderOfACallerOnceTheCallbacksAreUnused() throws InterruptedException {
        final Cairn store = open("store");
        final Reference<ClassLoader> loader = callWithAnotherClassLoader(store);
        Members.await(() -> {
            System.gc();
            LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(1));
            return loader.get() == null;
        });
        assertArrayEquals(KEY, store.getAsync(KEY).join());
        assertTrue(store.engine().takeSnapshot().join().index() > 0);
    }

    private static Reference<ClassLoader> callWithAnotherClassLoader(final Cairn store) throws InterruptedException {
        final ClassLoader loader = new ClassLoader() { };
        final Thread caller = new Thread(() -> store.putAsync(KEY, KEY).join());
        caller.setContextClassLoader(loader);
        caller.start();
        caller.join();
        return new WeakReference<>(loader);
    }

    @Test
    void shouldStopAnIdleStoreWhoseDirectoryIsMovedAndNoOther() throws IOException, InterruptedException {
        final Cairn moved = open("moved");
        final Cairn sound = open("sound");
        // Until both count as idle.
        Thread.sleep(3_000);
        Files.move(dir.resolve("moved"), dir.resolve("elsewhere"));

        Members.await(() -> !moved.engine().status().isHealthy());
        Members.await(() -> counter("elsewhere", EngineCounter.NODE_STATE) == EngineCounter.STATE_FAILED);
        assertTrue(sound.engine().status().isReady());
        final long queries = counter("sound", EngineCounter.QUERIES);
        sound.get(KEY);
        Members.await(() -> counter("sound", EngineCounter.QUERIES) > queries);
        final long index = sound.put(KEY, KEY);
        Members.await(() -> counter("sound", EngineCounter.APPLIED_INDEX) >= index);
    }

    @Test
    void shouldServeAStoreWhileTheLoggerAndTheCallbacksOfOthersBlock() {
        final AtomicInteger blocked = new AtomicInteger();
        final Runnable block = () -> {
            blocked.incrementAndGet();
            mayGoOn.join();
        };
        CollectedEvents.clear();
        CollectedEvents.listener(line -> {
            if (line.text().contains(dir.resolve("slow").toString())) {
                block.run();
            }
        });
        final Thread caller = Thread.currentThread();
        for (int i = 1; i <= STORES / 2; i++) {
            final Cairn slow = open("slow" + i);
            final int expected = 2 * i;
            final AtomicBoolean isFirst = new AtomicBoolean(true);
            // A callback on a future that is complete already runs where it is attached.
            Members.await(() -> {
                slow.putAsync(KEY, KEY).thenRun(() -> {
                    if (Thread.currentThread() != caller && isFirst.getAndSet(false)) {
                        block.run();
                    }
                });
                return blocked.get() == expected;
            });
        }

        final long index = open("sound").putAsync(KEY, KEY).join();
        Members.await(() -> counter("sound", EngineCounter.APPLIED_INDEX) >= index && counter("slow1", EngineCounter.COMMANDS) > 0);
        Members.await(() -> CollectedEvents.lines("").stream().anyMatch(line -> line.endsWith(dir.resolve("sound").toString())));
    }
}
