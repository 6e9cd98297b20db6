package io.cairn.engine.client;

import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** When keys expire and timed snapshots are due, on a node whose wall clock and monotonic clock the test controls. */
final class TimeToLiveTest {
    private static final long HOUR_MS = 3_600_000L;
    private static final long DAY_MS = 24 * HOUR_MS;
    private static final int CYCLES = 100;
    private static final long AWAIT_NS = 60_000_000_000L;

    @TempDir
    private Path dir;
    private final AtomicLong wallMs = new AtomicLong(1_700_000_000_000L);
    private final AtomicLong passedMs = new AtomicLong(12_345);
    private StorageEngine engine;
    private KeyValueStore store;

    private void launch(final String... settings) {
        final EngineContext context = new EngineContext()
            .dataDirectory(dir)
            .profile("small")
            .set("threading.mode", "invoker")
            .set("durability", "os")
            .set("log.tick.interval", "3600s")
            .set("session.timeout", "1000000s")
            .clocks(wallMs::get, () -> passedMs.get() * 1_000_000L);
        for (int i = 0; i < settings.length; i += 2) {
            context.set(settings[i], settings[i + 1]);
        }
        engine = StorageEngine.launch(context);
        store = engine.keyValueStore();
    }

    @AfterEach
    void close() {
        if (engine != null) {
            store.close();
            engine.close();
            engine = null;
        }
    }

    private static byte[] bytes(final String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private void put(final String key, final long ttlMs) {
        store.put(bytes(key), bytes("value"), Duration.ofMillis(ttlMs));
    }

    /** Real time goes on, and the node gets its turns. */
    private void pass(final long ms) {
        wallMs.addAndGet(ms);
        passedMs.addAndGet(ms);
        for (int i = 0; i < CYCLES; i++) {
            engine.doWork();
        }
    }

    private boolean isThere(final String key) {
        return store.get(bytes(key)) != null;
    }

    private String notice() {
        final CompletableFuture<String> notice = engine.notice();
        pass(1);
        assertTrue(notice.isDone());
        return notice.join();
    }

    /** How far log time is from the wall clock is written down by another thread. */
    private void awaitClockFile() throws IOException {
        final long deadlineNs = System.nanoTime() + AWAIT_NS;
        while (!Files.exists(dir.resolve("clock")) || Files.getLastModifiedTime(dir.resolve("clock")).toMillis() == 0) {
            assertTrue(System.nanoTime() < deadlineNs, "it was not written");
            pass(1);
        }
    }

    @Test
    void shouldExpireAKeyOnAnIdleNodeWhenItIsDue() {
        launch();
        put("short", 200);
        put("later", 300);
        pass(199);
        assertTrue(isThere("short"));
        pass(2);
        assertFalse(isThere("short"));
        assertTrue(isThere("later"));
        final long last = engine.appliedIndex();
        pass(50);
        assertEquals(last, engine.appliedIndex(), "it was woken for nothing");
        pass(50);
        assertFalse(isThere("later"));
        pass(HOUR_MS - 1);
        assertEquals(last + 1, engine.appliedIndex(), "nothing waits for time any more");
    }

    /** The engine's thread is parked, so only the caller can notice that time has passed. */
    @Test
    void shouldCountFromThePutOnItsCallersThread() {
        launch("threading.mode", "callers");
        for (int round = 0; round < 10; round++) {
            passUnnoticed(1_000);
            put("key", 200);
            passUnnoticed(150);
            put("other", HOUR_MS);
            assertTrue(isThere("key"));
            passUnnoticed(100);
            put("other", HOUR_MS);
            assertFalse(isThere("key"));
        }
    }

    private void passUnnoticed(final long ms) {
        passedMs.addAndGet(ms);
        wallMs.addAndGet(ms);
        // The engine's thread may be in a cycle that has read the clocks already, and would give the next put that time.
        put("other", HOUR_MS);
    }

    @Test
    void shouldExpireInTimeWhenTheWallClockSteps() {
        launch();
        put("key", 2_000);
        wallMs.addAndGet(-HOUR_MS);
        pass(1_990);
        assertTrue(isThere("key"));
        pass(15);
        assertFalse(isThere("key"));
        put("key", 2_000);
        wallMs.addAndGet(400 * DAY_MS);
        pass(1_990);
        assertTrue(isThere("key"));
        pass(15);
        assertFalse(isThere("key"));
    }

    @Test
    void shouldExpireWhileTheWallClockStandsStill() {
        launch();
        put("key", 2_000);
        passedMs.addAndGet(2_005);
        pass(0);
        assertFalse(isThere("key"));
    }

    @Test
    @Tag("full")
    void shouldCountTheTimeThatTheNodeWasOff() throws IOException {
        wallMs.addAndGet(DAY_MS);
        launch();
        awaitClockFile();
        // Wrong by a day when the log was begun, and set while the node runs.
        Files.setLastModifiedTime(dir.resolve("clock"), FileTime.fromMillis(0));
        wallMs.addAndGet(-DAY_MS);
        put("hour", HOUR_MS);
        put("day", DAY_MS);
        awaitClockFile();
        close();
        wallMs.addAndGet(3 * HOUR_MS);
        passedMs.set(5);
        launch();
        pass(1);
        assertFalse(isThere("hour"));
        assertTrue(isThere("day"));
        put("key", 2_000);
        pass(2_005);
        assertFalse(isThere("key"));
        assertNotNull(store.get(bytes("day")));
        // Log time comes back to the wall clock meanwhile.
        pass(21 * HOUR_MS + DAY_MS / 1_000);
        assertNull(store.get(bytes("day")));
    }

    private long logTimeMinusWallMs() {
        put("probe", 1_000);
        return store.getRow(bytes("probe")).expiryMs() - 1_000 - wallMs.get();
    }

    @Test
    void shouldReportAStartWithAClockThatWasAheadAndReturnAtHalfSpeedOnRequest() {
        wallMs.addAndGet(HOUR_MS);
        launch();
        put("key", HOUR_MS / 4);
        close();
        wallMs.addAndGet(-HOUR_MS);
        launch();
        pass(1);
        assertTrue(notice().matches(".* minutes behind log time.*that much early.*log.time.resync=true"), notice());
        close();

        launch("log.time.resync", "true");
        pass(HOUR_MS / 2 - 1_000);
        assertTrue(isThere("key"));
        pass(HOUR_MS / 2 + 1_000);
        assertFalse(isThere("key"));
        assertEquals(HOUR_MS / 2, logTimeMinusWallMs(), 5);
        pass(2 * HOUR_MS);
        assertEquals(0, logTimeMinusWallMs(), 1);
        assertEquals("", notice());

        put("key", 200);
        pass(199);
        assertTrue(isThere("key"));
        pass(2);
        assertFalse(isThere("key"));
    }

    /** A jump or a faster pace within a term could end a lease that its client still counts on. */
    @Test
    void shouldCatchUpWithTheWallClockOnlyBetweenTerms() {
        launch("log.time.resync", "true", "durability", "group");
        wallMs.addAndGet(HOUR_MS);
        pass(10_000);
        assertEquals(10 - HOUR_MS, logTimeMinusWallMs(), 1);
        pass(1);
        close();
        launch();
        assertEquals(-HOUR_MS, logTimeMinusWallMs(), 250);
        close();

        launch("log.time.resync", "true");
        assertEquals(0, logTimeMinusWallMs());
    }

    @Test
    void shouldSayThatTheWallClockIsFarFromLogTime() {
        launch();
        pass(1);
        assertEquals("", notice());
        wallMs.addAndGet(3 * DAY_MS);
        pass(1);
        assertTrue(notice().startsWith("the wall clock of this machine is 3 days ahead of log time"), notice());
        final long deadlineNs = System.nanoTime() + AWAIT_NS;
        while (engine.errorCount() == 0) {
            assertTrue(System.nanoTime() < deadlineNs, "it is not in the error log");
            Thread.onSpinWait();
        }
    }

    @Test
    @Tag("full")
    void shouldTakeASnapshotWhenItIsDueThoughRestartsComeMoreOften() throws IOException {
        for (int run = 0; run < 3; run++) {
            launch("snapshot.trigger.interval", "10s");
            put("key", HOUR_MS);
            pass(6_000);
            if (run < 2) {
                close();
            }
        }
        final long deadlineNs = System.nanoTime() + AWAIT_NS;
        for (int passedMs = 0; snapshots() == 0; passedMs++) {
            assertTrue(System.nanoTime() < deadlineNs, "no snapshot was taken");
            // The interval of this start alone is not over.
            pass(passedMs < 3_000 ? 1 : 0);
        }
    }

    private long snapshots() throws IOException {
        try (Stream<Path> names = Files.list(dir.resolve("snapshots"))) {
            return names.filter(name -> !name.toString().endsWith(".tmp")).count();
        }
    }
}
