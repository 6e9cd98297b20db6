package io.cairn.engine.machine;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.MachineClient;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.fsm.ApplyStatus;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A custom state machine under {@code threading.mode=callers}. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class MachineOnCallersTest {
    private static final byte[] ONE_BYTE = {'1'};

    @TempDir
    private Path dir;
    private final ProbedMachine machine = new ProbedMachine();
    private volatile Runnable beforeFsync = () -> { };

    private EngineContext context(final String durability) {
        return new EngineContext().dataDirectory(dir).profile("small").set("threading.mode", "callers").set("durability", durability)
            .stateMachine("probed", () -> machine);
    }

    private static void assertReply(final int length, final int count, final MachineClient.Answer answer) {
        final byte[] expected = new byte[length];
        Arrays.fill(expected, (byte)count);
        assertArrayEquals(expected, answer.body());
    }

    @ParameterizedTest
    @ValueSource(strings = {"os", "group"})
    void shouldReturnRepliesOfAnyLengthWithoutTheRings(final String durability) {
        try (StorageEngine engine = StorageEngine.launch(context(durability)); MachineClient client = engine.machineClient()) {
            int count = 0;
            for (final int length : new int[] {0, 16, 17, 513, 100_000, 1, 20_000}) {
                final byte[] request = length == 0 ? new byte[0] : Integer.toString(length).getBytes(UTF_8);
                assertReply(length, ++count, client.command(request));
                final var pending = client.commandAsync(request);
                assertReply(length, ++count, client.query(request));
                assertReply(length, count, pending.join());
                assertReply(length, count, client.query(request));
                assertReply(length, count, client.queryAsync(request).join());
            }
            assertEquals(count, EngineAccess.localWriteCount(engine));
            assertFalse(machine.hasSeenHeapBuffer);

            final byte[] tooLong = "8000000".getBytes(UTF_8);
            assertEquals(ApplyStatus.RESULT_TOO_LONG, assertThrows(KeyValueException.class, () -> client.command(tooLong)).status());
            assertEquals(ApplyStatus.REPLY_TOO_LONG, assertThrows(KeyValueException.class, () -> client.query(tooLong)).status());
            assertEquals(ApplyStatus.USER_ERROR_FIRST, client.commandAsync(new byte[] {'-'}).join().status());
        }
    }

    @Test
    void shouldShowACommandBeyondTheRingsInNativeMemoryAndRefuseSuchAQuery() {
        final byte[] request = new byte[3_000_000];
        try (StorageEngine engine = StorageEngine.launch(context("os")); MachineClient client = engine.machineClient()) {
            assertReply(0, 1, client.command(request));
            request[0] = '-';
            assertEquals(ApplyStatus.USER_ERROR_FIRST, client.command(request).status());
            assertEquals(ReplyStatus.TOO_LARGE, assertThrows(KeyValueException.class, () -> client.query(request)).status());
            assertFalse(machine.hasSeenHeapBuffer);
        }
    }

    private <T> T intercept(final Class<T> type, final T real) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
            if ("force".equals(method.getName()) &&
                StackWalker.getInstance().walk(frames -> frames.anyMatch(frame -> frame.getClassName().endsWith(".SyncerAgent")))) {
                beforeFsync.run();
            }
            try {
                final Object result = method.invoke(real, arguments);
                return result instanceof StorageFile file ? intercept(StorageFile.class, file) : result;
            } catch (final InvocationTargetException ex) {
                throw ex.getCause();
            }
        }));
    }

    @Test
    void shouldAnswerQueriesDuringAnotherThreadsFsyncWithoutItsCommand() throws Exception {
        final CompletableFuture<Void> begun = new CompletableFuture<>();
        final CompletableFuture<Void> released = new CompletableFuture<>();
        final EngineContext context = context("group").set("log.tick.interval", "60s").storageIo(intercept(StorageIo.class, new MappedStorageIo()));
        try (StorageEngine engine = StorageEngine.launch(context); MachineClient client = engine.machineClient()) {
            final long index = client.command(ONE_BYTE).index();
            beforeFsync = () -> {
                begun.complete(null);
                released.join();
            };
            final var second = CompletableFuture.supplyAsync(() -> client.command(ONE_BYTE), task -> new Thread(task).start());
            try {
                begun.get();
                assertReply(1, 1, client.query(ONE_BYTE));
                assertEquals(index, client.query(ONE_BYTE).index());
                assertReply(1, 1, client.queryAsync(ONE_BYTE).get());
                if (Runtime.version().feature() >= 21) {
                    final FutureTask<MachineClient.Answer> virtual = new FutureTask<>(() -> client.query(ONE_BYTE));
                    Thread.class.getMethod("startVirtualThread", Runnable.class).invoke(null, virtual);
                    assertReply(1, 1, virtual.get());
                }
            } finally {
                released.complete(null);
            }
            assertReply(1, 2, second.get());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"os", "group"})
    @Tag("full")
    void shouldRunOneCallbackAtATimeAndShowEachThreadItsCommands(final String durability) {
        final AtomicInteger running = new AtomicInteger();
        machine.probe = callback -> {
            assertEquals(1, running.incrementAndGet());
            if (ThreadLocalRandom.current().nextInt(64) == 0) {
                Thread.yield();
            }
            running.decrementAndGet();
        };
        try (StorageEngine engine = StorageEngine.launch(context(durability)); MachineClient client = engine.machineClient()) {
            final Runnable calls = () -> {
                for (int i = 0; i < 100; i++) {
                    final long index = client.command(ONE_BYTE).index();
                    assertTrue((i % 2 == 0 ? client.query(ONE_BYTE) : client.queryAsync(ONE_BYTE).join()).index() >= index);
                }
            };
            Stream.generate(() -> CompletableFuture.runAsync(calls, task -> new Thread(task).start())).limit(8).toList()
                .forEach(CompletableFuture::join);
            assertReply(1, 800, client.query(ONE_BYTE));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"os", "group"})
    void shouldTakeAsynchronousRequestsFromInsideApply(final String durability) {
        try (StorageEngine engine = StorageEngine.launch(context(durability)); MachineClient client = engine.machineClient()) {
            final List<CompletableFuture<MachineClient.Answer>> nested = new CopyOnWriteArrayList<>();
            machine.probe = callback -> {
                if ("apply".equals(callback) && nested.isEmpty()) {
                    nested.add(client.queryAsync(ONE_BYTE));
                    nested.add(client.commandAsync(ONE_BYTE));
                }
            };
            final long index = client.command(ONE_BYTE).index();
            assertTrue(nested.get(0).join().index() >= index);
            assertReply(1, 2, nested.get(1).join());
        }
    }

    @Test
    void shouldAnswerAcceptedQueriesBeforeTheEngineCloses() {
        final List<CompletableFuture<MachineClient.Answer>> answers;
        final MachineClient client;
        try (StorageEngine engine = StorageEngine.launch(context("group"))) {
            client = engine.machineClient();
            answers = Stream.generate(() -> client.queryAsync("5000".getBytes(UTF_8))).limit(500).toList();
        }
        answers.forEach(answer -> assertReply(5_000, 0, answer.join()));
        assertEquals(ReplyStatus.CLOSED, assertThrows(KeyValueException.class, () -> client.query(ONE_BYTE)).status());
    }

    @Test
    void shouldAdvanceLogTimeAfterACommandAlthoughTheMachineDeclaresNoTimers() throws InterruptedException {
        try (StorageEngine engine = StorageEngine.launch(context("os").set("log.tick.interval", "10ms"));
            MachineClient client = engine.machineClient()) {
            client.command(ONE_BYTE);
            final CountDownLatch ticks = new CountDownLatch(3);
            machine.probe = callback -> {
                if ("tick".equals(callback)) {
                    ticks.countDown();
                }
            };
            assertTrue(ticks.await(60, TimeUnit.SECONDS));
        }
    }
}
