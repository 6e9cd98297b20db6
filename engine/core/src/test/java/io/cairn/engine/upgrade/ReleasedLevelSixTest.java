package io.cairn.engine.upgrade;

import io.cairn.engine.EventStream;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.MachineClient;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

import static io.cairn.engine.fixture.ReleaseFixture.bytes;
import static io.cairn.engine.fixture.ReleaseLevelSixFixture.BATCH_INCREMENTS;
import static io.cairn.engine.fixture.ReleaseLevelSixFixture.BATCH_KEYS;
import static io.cairn.engine.fixture.ReleaseLevelSixFixture.largeBatch;
import static io.cairn.engine.fixture.ReleaseLevelSixFixture.reminders;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The timers, events, large batches and moved logs that earlier releases wrote with {@code ReleaseLevelSixFixture} keep working. */
@Timeout(120)
final class ReleasedLevelSixTest {
    @TempDir
    private Path dir;

    static List<String> releases() {
        return ReleasedDataTest.releasesFrom("0.3.0");
    }

    @ParameterizedTest
    @MethodSource("releases")
    void shouldDeliverStoredEventsAndFireTheTimersThatAreDue(final String release) throws IOException {
        ReleasedDataTest.unpack(release, dir);
        final List<String> expected = List.of("set 9", "set 2", "set 1", "due 1", "due 2");
        final List<String> seen = new ArrayList<>();
        try (StorageEngine engine = StorageEngine.launch(reminders(dir, 3)); EventStream events = engine.subscribeEvents(1, new byte[0]);
            MachineClient machine = engine.machineClient()) {
            final long deadlineNs = System.nanoTime() + Duration.ofMinutes(1).toNanos();
            while (seen.size() < expected.size() && System.nanoTime() - deadlineNs < 0) {
                events.poll(event -> seen.add(new String(event.key(), UTF_8) + " " + new String(event.value(), UTF_8)), 10, Duration.ofSeconds(1));
            }

            assertEquals(expected, seen);
            assertEquals(1, ByteBuffer.wrap(machine.query(new byte[1]).body()).order(ByteOrder.LITTLE_ENDIAN).getLong(), "timers left");
        }
    }

    @ParameterizedTest
    @MethodSource("releases")
    void shouldReplayALargeBatch(final String release) throws IOException {
        ReleasedDataTest.unpack(release, dir);
        try (StorageEngine engine = StorageEngine.launch(largeBatch(dir, "large-batch-log")); KeyValueStore store = engine.keyValueStore()) {
            for (int key = 0; key < BATCH_KEYS; key++) {
                assertEquals(BATCH_INCREMENTS / BATCH_KEYS + 1, store.increment(bytes(Integer.toString(key)), 1));
            }
        }
    }

    @ParameterizedTest
    @MethodSource("releases")
    void shouldRefuseTheLeftoverOfAMovedLog(final String release) throws IOException {
        ReleasedDataTest.unpack(release, dir);

        final Exception refusal = assertThrows(RuntimeException.class, () -> StorageEngine.launch(largeBatch(dir, "large-batch-leftover")).close());

        assertTrue(refusal.getMessage().contains("older copy"), refusal.getMessage());
    }
}
