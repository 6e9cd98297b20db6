package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.pipeline.signal.Position;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

import static org.junit.jupiter.api.Assertions.assertEquals;

/**
 * A machine's sleep, told by a file in the form of {@code /proc/uptime}.
 */
final class SuspendDetectorTest {
    private static final long SECOND = 1_000_000_000L;

    @TempDir
    private Path dir;
    private final Position slept = new Position(0);

    private void tick(final SuspendDetector watch, final String uptime, final long nowNs) throws IOException {
        Files.writeString(dir.resolve("uptime"), uptime + " 8123.45\n");
        watch.doWork(nowNs);
    }

    @Test
    void shouldTellHowLongTheMachineSleptAndNothingElse() throws IOException {
        Files.writeString(dir.resolve("uptime"), "");
        try (SuspendDetector watch = new SuspendDetector(dir.resolve("uptime"), slept)) {
            tick(watch, "1000.00", 7 * SECOND);
            tick(watch, "1002.31", 9 * SECOND + 300_000_000);
            assertEquals(0, slept.get());
            tick(watch, "8204.31", 11 * SECOND + 300_000_000);
            assertEquals(7_200 * SECOND + 10_000_000, slept.get());
            tick(watch, "8206.30", 13 * SECOND + 300_000_000);
            assertEquals(7_200 * SECOND + 10_000_000, slept.get());
            tick(watch, "8308.31", 15 * SECOND + 300_000_000);
            assertEquals(7_300 * SECOND + 10_000_000, slept.get());
        }
    }

    @Test
    void shouldTellNothingWhereTheUptimeCannotBeRead() throws IOException {
        try (SuspendDetector watch = new SuspendDetector(dir.resolve("none"), slept)) {
            watch.doWork(SECOND);
        }
        Files.writeString(dir.resolve("uptime"), "");
        try (SuspendDetector watch = new SuspendDetector(dir.resolve("uptime"), slept)) {
            tick(watch, "soon", SECOND);
            tick(watch, "99999.00", 9 * SECOND);
        }
        assertEquals(0, slept.get());
    }
}
