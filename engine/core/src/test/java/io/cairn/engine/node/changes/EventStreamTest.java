package io.cairn.engine.node.changes;

import io.cairn.engine.EngineContext;
import io.cairn.engine.EventStream;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.EventGapException;
import io.cairn.engine.client.MachineClient;
import io.cairn.engine.fixture.EchoMachine;
import io.cairn.fsm.Limits;
import org.agrona.IoUtil;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.File;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import static io.cairn.engine.fixture.EchoMachine.command;
import static io.cairn.engine.fixture.EchoMachine.take;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

/** The events of a single node. */
@Timeout(180)
@Tag("full")
final class EventStreamTest {
    private static final byte[] ALL = {};
    private static final int LONGEST_VALUE = Limits.EVENT_BYTES_PER_ENTRY - Limits.EVENT_OVERHEAD_BYTES - 1;

    @TempDir
    private Path dir;

    private EngineContext context() {
        return new EngineContext().dataDirectory(dir).profile("small").set("durability", "os").stateMachine("echo", EchoMachine::new);
    }

    @Test
    void shouldDeliverByPrefixWhateverTheReplyAndResumeAfterARestart() {
        final long nextIndex;
        try (StorageEngine engine = StorageEngine.launch(context()); MachineClient client = engine.machineClient()) {
            Stream.of("ab", "a", "!", "abc").forEach(key -> client.command(command(key, 2, 8)));
            assertEquals(List.of("ab1", "ab2", "abc7", "abc8"), take(engine.subscribeEvents(1, "ab".getBytes(UTF_8)), 4));
            final EventStream stream = engine.subscribeEvents(1, ALL);
            assertThrows(AssertionError.class, () -> stream.poll(event -> assertEquals(1, EchoMachine.number(event)), 100));
            assertEquals(List.of("ab1", "ab2"), take(stream, 2));
            stream.poll(event -> stream.close(), 100);
            assertEquals(EventStream.CLOSED, stream.poll(event -> fail(), 100));
            nextIndex = stream.nextIndex();
        }
        try (StorageEngine engine = StorageEngine.launch(context())) {
            assertEquals(List.of("!5", "!6", "abc7", "abc8"), take(from(engine, nextIndex), 4));
        }
        IoUtil.delete(dir.resolve("outcomes").toFile(), false);
        try (StorageEngine engine = StorageEngine.launch(context())) {
            assertEquals(nextIndex, assertThrows(EventGapException.class, () -> take(from(engine, nextIndex), 1)).index());
        }
    }

    @Test
    void shouldReportAGapAndKeepServingIfAnEntryExceedsTheLimit() {
        try (StorageEngine engine = StorageEngine.launch(context()); MachineClient client = engine.machineClient()) {
            client.command(command("a", 1, LONGEST_VALUE));
            final long index = client.command(command("a", 1, LONGEST_VALUE + 1)).index();
            client.command(command("a", 1, 8));
            final EventStream stream = engine.subscribeEvents(1, ALL);
            assertEquals(List.of("a1"), take(stream, 1));
            for (int i = 0; i < 2; i++) {
                assertEquals(index, assertThrows(EventGapException.class, () -> take(stream, 1)).index());
            }
            assertEquals(List.of("a3"), take(from(engine, index + 1), 1));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"shared", "callers"})
    void shouldLeaveNoGapIfEventsOutrunTheDisk(final String mode) {
        try (StorageEngine engine = StorageEngine.launch(context().set("threading.mode", mode)); MachineClient client = engine.machineClient()) {
            flood(client, 1_000);
            assertEquals(IntStream.rangeClosed(1, 1_000).mapToObj(number -> "a" + number).toList(), take(engine.subscribeEvents(1, ALL), 1_000));
        }
    }

    @Test
    void shouldDeleteTheOldestEventsInsteadOfFillingTheDisk() {
        try (StorageEngine engine = StorageEngine.launch(context().set("disk.max", "96m")); MachineClient client = engine.machineClient()) {
            flood(client, 2_000);
            final long index = client.command(command("z", 1, 8)).index();
            engine.takeSnapshot().join();
            assertTrue(Stream.of(dir.resolve("outcomes").toFile().listFiles()).mapToLong(File::length).sum() < 48 << 20);
            assertThrows(EventGapException.class, () -> take(engine.subscribeEvents(1, ALL), 1));
            assertEquals(List.of("z2001"), take(from(engine, index), 1));
        }
    }

    private static void flood(final MachineClient client, final int count) {
        IntStream.range(0, count).mapToObj(i -> client.commandAsync(command("a", 1, LONGEST_VALUE))).toList().forEach(client::await);
    }

    @Test
    void shouldRefuseTheKeyValueMachine() {
        try (StorageEngine engine = StorageEngine.launch(new EngineContext().dataDirectory(dir).profile("small"))) {
            assertTrue(assertThrows(EngineException.class, () -> engine.subscribeEvents(1, ALL)).getMessage().contains("emits no events"));
        }
    }

    private static EventStream from(final StorageEngine engine, final long index) {
        return engine.subscribeEvents(index, ALL).requireHistory(engine.historyId());
    }
}
