package io.cairn.engine.machine;

import io.cairn.engine.EngineContext;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.MachineClient;
import io.cairn.engine.client.ReplyStatus;
import org.agrona.LangUtil;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A failure in a callback that changes nothing does not stop the node. */
@Timeout(120)
final class ReadOnlyCallbacksTest {
    private static final byte[] ONE_BYTE = {'1'};

    @TempDir
    private Path dir;
    private final ProbedMachine machine = new ProbedMachine();
    private final AtomicInteger thrownCount = new AtomicInteger();
    private final List<Throwable> failures = List.of(
        new IllegalStateException(), new IOException(), new AssertionError(), new NoClassDefFoundError(), new StackOverflowError(),
        new OutOfMemoryError());

    private StorageEngine launch(final String mode) {
        return StorageEngine.launch(new EngineContext().dataDirectory(dir).profile("small").set("threading.mode", mode).set("durability", "os")
            .set("log.tick.interval", "10ms").stateMachine("probed", () -> machine));
    }

    private void failIn(final String callback, final Throwable failure) {
        thrownCount.set(0);
        machine.probe = called -> {
            if (called.equals(callback)) {
                thrownCount.incrementAndGet();
                LangUtil.rethrowUnchecked(failure);
            }
        };
    }

    @ParameterizedTest
    @ValueSource(strings = {"callers", "shared"})
    void shouldFailOnlyTheRequest(final String mode) {
        try (StorageEngine engine = launch(mode); MachineClient client = engine.machineClient()) {
            for (final Throwable failure : failures) {
                for (final String callback : List.of("validate", "featureLevel", "pagesBound")) {
                    failIn(callback, failure);
                    assertEquals(ReplyStatus.MACHINE_FAILED, assertThrows(KeyValueException.class, () -> client.command(ONE_BYTE)).status());
                }
                failIn("query", failure);
                assertEquals(ReplyStatus.MACHINE_FAILED, assertThrows(KeyValueException.class, () -> client.query(ONE_BYTE)).status());
            }
            assertTrue(EngineInternals.errors(engine).contains(AssertionError.class.getName()));
            failIn("snapshot", new AssertionError());
            assertThrows(CompletionException.class, () -> engine.takeSnapshot().join());
            machine.probe = called -> { };
            assertEquals(1, client.command(ONE_BYTE).body()[0]);
        }
    }

    @Test
    void shouldApplyEveryCommandOnceWhenHintsFail() {
        machine.hasTimers = true;
        try (StorageEngine engine = launch("invoker"); MachineClient client = engine.machineClient()) {
            byte count = 0;
            for (final String callback : List.of("expect", "prepare", "hasTimers", "nextTimerMs", "ticksDue", "timerPagesBound")) {
                for (final Throwable failure : failures) {
                    failIn(callback, failure);
                    for (final var answer : Stream.generate(() -> client.commandAsync(ONE_BYTE)).limit(8).toList()) {
                        assertEquals(++count, client.await(answer).body()[0]);
                    }
                    assertTrue(thrownCount.get() > 0, callback);
                }
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"callers", "shared"})
    void shouldStopAtAFaultInMappedMemory(final String mode) {
        try (StorageEngine engine = launch(mode); MachineClient client = engine.machineClient()) {
            failIn("query", new InternalError());
            assertThrows(KeyValueException.class, () -> client.query(ONE_BYTE));
            assertInstanceOf(InternalError.class, engine.failure());
        }
    }
}
