package io.cairn.engine.memory;

import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.status.EngineCounter;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Another part of the application fills the heap for a moment. An engine or client may stop, but every call ends and none is lost or doubled. */
@Tag("full")
final class FullHeapTest {
    private static final int WRITERS = 4;
    private static final int FILLS = 2;
    private static final long FULL_NS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final long POLL_NS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long PATIENCE_S = 60;
    private static final byte[] KEY = {1};

    private static final AtomicLong ATTEMPTED = new AtomicLong();
    private static final AtomicLong ACKNOWLEDGED = new AtomicLong();
    private static volatile boolean isStopping;
    private static volatile Object[] ballast;

    @TempDir
    private Path dir;

    @ParameterizedTest
    @ValueSource(strings = {"callers", "dedicated"})
    void shouldEndEveryCallOfAnEngineWhenTheHeapWasFull(final String mode) throws IOException, InterruptedException {
        run(EngineProgram.class, dir.resolve("data").toString(), mode);
    }

    @Test
    void shouldEndEveryCallOfAClientWhenTheHeapWasFull() throws IOException, InterruptedException {
        try (Members members = new Members()) {
            members.launch(dir, false, 1);
            run(ClientProgram.class, members.endpoint(0));
        }
    }

    private void run(final Class<?> program, final String... args) throws IOException, InterruptedException {
        final List<String> command = new ArrayList<>(List.of(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-Xmx32m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1",
            "--add-exports", "java.base/jdk.internal.misc=ALL-UNNAMED", "-cp", System.getProperty("java.class.path"), program.getName()));
        command.addAll(List.of(args));
        final Path output = dir.resolve("output");
        final Process process = new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(output.toFile()).start();
        try {
            assertTrue(process.waitFor(4 * PATIENCE_S, TimeUnit.SECONDS), Files.readString(output));
            assertEquals(0, process.exitValue(), Files.readString(output));
        } finally {
            process.destroyForcibly();
        }
    }

    static final class EngineProgram {
        private EngineProgram() {
        }

        public static void main(final String[] args) throws InterruptedException {
            final StorageEngine engine = launch(args);
            final KeyValueStore store = engine.keyValueStore();
            writeWhileTheHeapFills(store, engine::isServing);
            assertMonitored(engine, store);
            awaitEnd(start(store::close));
            awaitEnd(start(engine::close));
            try (StorageEngine again = launch(args); KeyValueStore reopened = again.keyValueStore()) {
                assertCounted(reopened);
            }
        }

        /** The full heap may have stopped the engine, but not its monitor. */
        private static void assertMonitored(final StorageEngine engine, final KeyValueStore store) {
            if (engine.isServing()) {
                final long index = store.put(new byte[] {'m'}, new byte[1]);
                Members.await(() -> engine.status().counters().stream()
                    .anyMatch(sample -> sample.counter() == EngineCounter.APPLIED_INDEX && sample.value() >= index));
            } else {
                Members.await(() -> !engine.status().isHealthy());
            }
        }

        private static StorageEngine launch(final String[] args) {
            return StorageEngine.launch(new EngineContext().dataDirectory(Path.of(args[0])).profile("small").set("threading.mode", args[1]));
        }
    }

    static final class ClientProgram {
        private ClientProgram() {
        }

        public static void main(final String[] args) throws InterruptedException {
            final CairnClient client = connect(args[0]);
            final KeyValueStore store = client.keyValueStore();
            writeWhileTheHeapFills(store, client::isOpen);
            awaitEnd(start(store::close));
            awaitEnd(start(client::close));
            try (CairnClient again = connect(args[0]); KeyValueStore reopened = again.keyValueStore()) {
                assertCounted(reopened);
            }
        }

        private static CairnClient connect(final String endpoint) {
            return CairnClient.connect(new CairnClientContext().bufferLength(1 << 20).cluster(endpoint));
        }
    }

    private static void writeWhileTheHeapFills(final KeyValueStore store, final BooleanSupplier isServing) throws InterruptedException {
        final List<Thread> writers = new ArrayList<>();
        for (int i = 0; i < WRITERS; i++) {
            final boolean isBlocking = i == 0;
            writers.add(start(() -> write(store, isBlocking)));
        }
        for (int fill = 0; fill < FILLS; fill++) {
            awaitProgress(isServing);
            fillHeap();
        }
        awaitProgress(isServing);
        isStopping = true;
        for (final Thread writer : writers) {
            awaitEnd(writer);
        }
    }

    private static void write(final KeyValueStore store, final boolean isBlocking) {
        while (!isStopping) {
            try {
                ATTEMPTED.incrementAndGet();
                if (isBlocking) {
                    store.increment(KEY, 1);
                } else {
                    final CompletableFuture<Long> future = store.incrementAsync(KEY, 1);
                    // Not join(), which gives up by itself if the heap is full.
                    while (!future.isDone()) {
                        LockSupport.parkNanos(POLL_NS);
                    }
                    if (future.isCompletedExceptionally()) {
                        continue;
                    }
                }
                ACKNOWLEDGED.incrementAndGet();
            } catch (final KeyValueException | VirtualMachineError ex) {
                LockSupport.parkNanos(POLL_NS);
            }
        }
    }

    private static void awaitProgress(final BooleanSupplier isServing) {
        final long target = ACKNOWLEDGED.get() + 100;
        final long startNs = System.nanoTime();
        while (isServing.getAsBoolean() && ACKNOWLEDGED.get() < target) {
            assertTrue(System.nanoTime() - startNs < TimeUnit.SECONDS.toNanos(PATIENCE_S), "neither stopped nor serving");
            LockSupport.parkNanos(POLL_NS);
        }
    }

    private static void fillHeap() {
        for (int size = 1 << 16; size > 0; size >>= 4) {
            try {
                while (true) {
                    ballast = new Object[] {ballast, new byte[size]};
                }
            } catch (final OutOfMemoryError full) {
                // Smaller arrays take what is left.
            }
        }
        LockSupport.parkNanos(FULL_NS);
        ballast = null;
    }

    private static Thread start(final Runnable task) {
        final Thread thread = new Thread(task);
        thread.setDaemon(true);
        thread.start();
        return thread;
    }

    private static void awaitEnd(final Thread thread) throws InterruptedException {
        thread.join(TimeUnit.SECONDS.toMillis(PATIENCE_S));
        assertFalse(thread.isAlive(), () -> "still waits at " + Arrays.toString(thread.getStackTrace()));
    }

    private static void assertCounted(final KeyValueStore store) {
        final long count = store.increment(KEY, 0);
        assertTrue(count >= ACKNOWLEDGED.get() && count <= ATTEMPTED.get(), count + " after " + ACKNOWLEDGED + " of " + ATTEMPTED + " increments");
    }
}
