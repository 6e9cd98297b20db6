package io.cairn.engine.status;

import com.sun.management.ThreadMXBean;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.fixture.Members;
import io.cairn.telemetry.FlightRecording;
import jdk.jfr.EventType;
import jdk.jfr.FlightRecorder;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** What a JFR recording shows of a running engine. */
@Tag("full")
public final class FlightEventsTest {
    private static final int KEYS = 20_000;

    private final Recording recording = new Recording();

    @TempDir
    private Path dir;

    @AfterEach
    void closeRecording() {
        recording.close();
    }

    public static List<String> details(final Recording recording, final Path dir, final String name) {
        return events(recording, dir, name).stream().map(event -> event.getString("detail")).toList();
    }

    private static List<RecordedEvent> events(final Recording recording, final Path dir, final String name) {
        try {
            final Path file = dir.resolve("recording.jfr");
            recording.dump(file);
            return RecordingFile.readAllEvents(file).stream().filter(event -> event.getEventType().getName().equals("io.cairn." + name)).toList();
        } catch (final IOException ex) {
            throw new UncheckedIOException(ex);
        }
    }

    private void assertRecorded(final String name, final String detail) {
        final List<RecordedEvent> events = events(recording, dir, name);
        assertTrue(events.stream().anyMatch(event -> event.getString("detail").matches(detail) && event.getDuration().toNanos() > 0),
            () -> name + ": " + events.stream().limit(20).map(event -> event.getString("detail")).toList());
    }

    private static byte[] key(final int i) {
        return new byte[] {(byte)(i >> 8), (byte)i};
    }

    /** Writes five times what the cache holds, faster than snapshots store it. */
    private StorageEngine launchAndFill() {
        final StorageEngine engine = StorageEngine.launch(new EngineContext().dataDirectory(dir.resolve("data")).profile("small")
            .set("durability", "os").set("state.cache.size", "4m"));
        final KeyValueStore store = engine.keyValueStore();
        final byte[] value = new byte[1_000];
        for (int i = 1; i < KEYS; i++) {
            store.putAsync(key(i), value);
        }
        store.put(key(0), value);
        engine.takeSnapshot().join();
        return engine;
    }

    @Test
    void shouldRecordEveryKindOfOperation() {
        recording.enable("io.cairn.Fsync").withoutThreshold();
        recording.enable("io.cairn.PageRead").withoutThreshold();
        recording.start();
        try (StorageEngine engine = launchAndFill()) {
            for (int i = 0; i < KEYS; i += 100) {
                engine.keyValueStore().delete(key(i));
            }
            engine.compact().join();
        }
        recording.stop();

        assertRecorded("Fsync", "entries \\d+ to \\d+");
        assertRecorded("Fsync", ".*end of a segment");
        assertRecorded("Fsync", "hard state");
        assertRecorded("PageRead", "page \\d+");
        assertRecorded("WriteStall", "changed pages fill their share of the cache");
        assertRecorded("Snapshot", "(full|incremental) at entry \\d+, \\d+ bytes, because it was requested");
        assertRecorded("Cleaning", "[1-9]\\d* pages, \\d+ bytes");
        assertRecorded("SegmentPreparation", "created \\d+ bytes");
        assertEquals(List.of("member 0 leads in term 1"), details(recording, dir, "Election"));
    }

    @Test
    void shouldNeitherRecordNorAllocateForPageReadsBelowTheThreshold() {
        recording.enable("io.cairn.PageRead").withThreshold(Duration.ofHours(1));
        recording.start();
        final ThreadMXBean threads = (ThreadMXBean)ManagementFactory.getThreadMXBean();
        try (StorageEngine engine = launchAndFill()) {
            // A key that is absent misses its leaf like any other, and has no value to allocate.
            final byte[] absent = new byte[3];
            final KeyValueStore store = engine.keyValueStore();
            long leastBytes = Long.MAX_VALUE;
            for (int round = 0; round < 20 && leastBytes > 0; round++) {
                final long beforeBytes = threads.getCurrentThreadAllocatedBytes();
                for (int i = 0; i < KEYS; i += 4) {
                    absent[0] = (byte)(i >> 8);
                    absent[1] = (byte)i;
                    store.get(absent);
                }
                leastBytes = Math.min(leastBytes, threads.getCurrentThreadAllocatedBytes() - beforeBytes);
            }
            assertEquals(0, leastBytes);
        }
        assertEquals(List.of(), details(recording, dir, "PageRead"));
        assertFalse(details(recording, dir, "Snapshot").isEmpty());
    }

    @Test
    void shouldRecordAFailover() {
        recording.start();
        try (Members members = new Members()) {
            members.cluster(cluster -> cluster.bootstrap(true)).launch(dir, false, 3);
            final int first = members.leader();
            members.stop(first);
            final int second = members.leader();
            final String follows = "member " + (3 - first - second) + " follows member " + second + " in term ";
            Members.await(() -> details(recording, dir, "Election").stream().anyMatch(detail -> detail.startsWith(follows)));
            assertRecorded("Election", "member " + second + " leads in term \\d+");
        }
    }

    @Test
    void shouldHaveAThresholdOnlyForFsyncsAndPageReads() {
        FlightRecording.poll();
        final List<EventType> types =
            FlightRecorder.getFlightRecorder().getEventTypes().stream().filter(type -> type.getName().startsWith("io.cairn.")).toList();
        assertFalse(types.stream().anyMatch(type -> type.getField("detail") == null));
        final Map<String, String> thresholds = types.stream().collect(Collectors.toMap(
            type -> type.getName().substring("io.cairn.".length()),
            type -> type.getSettingDescriptors().stream().filter(setting -> "threshold".equals(setting.getName())).findFirst().orElseThrow()
                .getDefaultValue(),
            (one, other) -> one));
        assertEquals(Map.of("Fsync", "1 ms", "PageRead", "1 ms", "WriteStall", "0 ns", "Snapshot", "0 ns", "Cleaning", "0 ns",
            "SegmentPreparation", "0 ns", "Election", "0 ns"), thresholds);
    }
}
