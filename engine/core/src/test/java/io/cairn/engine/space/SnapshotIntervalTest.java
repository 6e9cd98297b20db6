package io.cairn.engine.space;

import io.cairn.engine.fixture.VolumeRig;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The pace must not delay the snapshots of {@code snapshot.trigger.interval}, which is three seconds of virtual time here. */
@Tag("full")
final class SnapshotIntervalTest {
    private static final int KEYS = 600;
    private static final long INTERVAL_MS = 3_000;

    private final VolumeRig rig = new VolumeRig(1, 1L << 40).set("snapshot.trigger.ratio", "0").set("snapshot.trigger.bytes", "0")
        .set("snapshot.trigger.replay", "0").set("snapshot.trigger.idle", "0").set("snapshot.trigger.interval", "3s").set("snapshot.rate", "8m");

    @AfterEach
    void close() {
        rig.close();
    }

    /** Returns the time at which the next snapshot is published. */
    private long awaitSnapshotMs() {
        final long index = rig.snapshots(0).newestIndex();
        rig.driveUntil("a snapshot is published", () -> rig.snapshots(0).newestIndex() > index);
        return rig.timeMs();
    }

    @Test
    void shouldPublishASnapshotInEachInterval() {
        rig.launch().load(KEYS);
        final long firstMs = awaitSnapshotMs();
        long lastMs = firstMs;

        for (int i = 0; i < 4; i++) {
            rig.load(KEYS);
            lastMs = awaitSnapshotMs();
        }

        assertEquals(INTERVAL_MS, (lastMs - firstMs) / 4.0, INTERVAL_MS / 10.0);
    }

    @Test
    void shouldCompleteAnOverdueSnapshotInAShortRun() {
        rig.set("snapshot.trigger.interval", "1000s").launch().load(KEYS);
        rig.stop(0);
        rig.nowNs += 1_000_000_000_000L;

        rig.launch().driveFor(500);

        assertTrue(rig.snapshots(0).newestIndex() >= KEYS);
    }

    @Test
    void shouldEndWithinTheIntervalAfterALongTimeWithoutChanges() {
        rig.launch();
        awaitSnapshotMs();
        rig.driveFor(8 * INTERVAL_MS);
        rig.isSnapshotterBlocked = () -> true;
        rig.load(KEYS / 3);
        rig.isSnapshotterBlocked = () -> false;
        final long changedMs = rig.timeMs();

        final long tookMs = awaitSnapshotMs() - changedMs;

        assertTrue(tookMs < INTERVAL_MS, tookMs + " ms");
    }
}
