package io.cairn.engine.pipeline;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.embedded.call.CallbackThreads;
import io.cairn.engine.fixture.Members;
import io.cairn.threads.SharedTask;
import io.cairn.threads.Threads;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/** The shared threads in a JVM that can start no further thread, because its address space has no room for another of its large stacks. */
@Tag("full")
final class ScarceThreadsTest {
    private static final Path PRLIMIT = Path.of("/usr/bin/prlimit");

    @TempDir
    private Path dir;

    @ParameterizedTest
    @ValueSource(strings = {"blocked-callbacks", "busy-callbacks", "busy-tasks", "first-task"})
    void shouldGoOnWithTheThreadsThatItHas(final String work) throws IOException, InterruptedException {
        assumeTrue(Files.isExecutable(PRLIMIT), "needs prlimit");
        final List<String> command = new ArrayList<>(List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString()));
        ManagementFactory.getRuntimeMXBean().getInputArguments().stream().filter(flag -> flag.startsWith("--")).forEach(command::add);
        command.addAll(List.of("-Xss1g", "-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Xlog:disable"));
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), Program.class.getName(), work, dir.resolve("data").toString()));
        final Path output = dir.resolve("output");
        final ProcessBuilder builder = new ProcessBuilder(command).directory(dir.toFile()).redirectErrorStream(true).redirectOutput(output.toFile());
        // A new thread's own arena would take some of the room.
        builder.environment().put("MALLOC_ARENA_MAX", "1");
        final Process process = builder.start();
        try {
            assertTrue(process.waitFor(3, TimeUnit.MINUTES), "it still runs");
            assertEquals(0, process.exitValue(), Files.readString(output));
        } finally {
            process.destroyForcibly();
        }
    }

    static final class Program {
        /** More than the threads that an open leaves behind. */
        private static final int COUNT = 32;
        private static final int TURNS = 3;
        private static final long ROOM_BYTES = 512 << 20;
        private static final byte[] KEY = {1};
        private static final AtomicIntegerArray RUNS = new AtomicIntegerArray(COUNT);

        private Program() {
        }

        public static void main(final String[] args) throws IOException, InterruptedException {
            if ("first-task".equals(args[0])) {
                new SharedTask("open", () -> SharedTask.NEVER, Threads::reportUncaught).start();
                limitThreads();
                final SharedTask task = new SharedTask("refused", () -> SharedTask.NEVER, Threads::reportUncaught);
                assertThrows(OutOfMemoryError.class, task.kind(SharedTask.Kind.BACKGROUND)::start);
                return;
            }
            try (Cairn store = Cairn.open(new EngineContext().dataDirectory(Path.of(args[1])).profile("small").set("durability", "interval"))) {
                limitThreads();
                for (int i = 0; i < COUNT; i++) {
                    start(args[0], i);
                }
                final boolean isBlocked = "blocked-callbacks".equals(args[0]);
                Members.await(() -> isBlocked ? RUNS.get(0) > 0 : IntStream.range(0, COUNT).allMatch(i -> RUNS.get(i) >= TURNS));
                final long index = store.put(KEY, KEY);
                assertTrue(store.withTimeout(Duration.ofMinutes(1)).sync() >= index);
                // A close would wait for blocked callbacks.
                Runtime.getRuntime().halt(0);
            }
        }

        private static void start(final String work, final int number) {
            final Runnable step = () -> {
                RUNS.incrementAndGet(number);
                LockSupport.parkNanos(100_000);
            };
            switch (work) {
                case "busy-tasks" -> new SharedTask("busy", () -> {
                    step.run();
                    return 1_000_000;
                }, Threads::reportUncaught).start();
                case "busy-callbacks" -> repeat(new CallbackThreads(), step);
                default -> call(new CallbackThreads(), () -> {
                    step.run();
                    new CompletableFuture<>().join();
                });
            }
        }

        private static void repeat(final CallbackThreads callbacks, final Runnable step) {
            call(callbacks, () -> {
                repeat(callbacks, step);
                step.run();
            });
        }

        private static void call(final CallbackThreads callbacks, final Runnable callback) {
            final CompletableFuture<Void> source = new CompletableFuture<>();
            callbacks.relay(source).thenRun(callback);
            source.complete(null);
        }

        private static void limitThreads() throws IOException, InterruptedException {
            final String size = Files.readAllLines(Path.of("/proc/self/status")).stream().filter(line -> line.startsWith("VmSize"))
                .findFirst().orElseThrow().replaceAll("\\D", "");
            final String limit = "--as=" + (Long.parseLong(size) * 1024 + ROOM_BYTES);
            assertEquals(0, new ProcessBuilder(PRLIMIT.toString(), "--pid=" + ProcessHandle.current().pid(), limit).inheritIO().start().waitFor());
            // Threads that end meanwhile leave their room.
            assertThrows(OutOfMemoryError.class, () -> {
                for (int i = 0; i < COUNT; i++) {
                    Threads.daemon(new CompletableFuture<>()::join, "filler").start();
                }
            });
        }
    }
}
