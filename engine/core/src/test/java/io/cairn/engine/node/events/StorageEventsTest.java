package io.cairn.engine.node.events;

import io.cairn.engine.pipeline.space.SpaceLedger;
import io.cairn.engine.pipeline.stall.StallCause;
import io.cairn.snapshot.plan.Reason;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.event.Level;

import java.util.List;
import java.util.concurrent.TimeUnit;

import static org.junit.jupiter.api.Assertions.assertEquals;

final class StorageEventsTest {
    private static final long TICK_NS = TimeUnit.MILLISECONDS.toNanos(100);

    @BeforeEach
    void clear() {
        CollectedEvents.clear();
    }

    @Test
    void shouldReportOneSnapshotASecondForAShortVolume() {
        final SnapshotEvents events = new SnapshotEvents(EventLog.silent());
        for (int tick = 0; tick < 30; tick++) {
            assertEquals(tick % 10 == 0 ? Level.INFO : Level.DEBUG, events.level(Reason.SPACE, tick * TICK_NS));
            assertEquals(Level.INFO, events.level(Reason.ON_DEMAND, tick * TICK_NS));
        }
    }

    @Test
    void shouldReportStallsAfterTenSecondsAndThenOnceAMinute() {
        try (EventLog log = EventLog.open(EventLog.NO_MEMBER)) {
            final StallWatch watch = new StallWatch(log);
            for (int tick = 1; tick <= 5_000; tick++) {
                final long stalledNs = tick <= 700 ? TICK_NS / 2 : tick == 3_000 ? TICK_NS / 10 : 0;
                watch.add(tick <= 200 ? StallCause.REPLAY : StallCause.SPACE, stalledNs, tick * TICK_NS);
                watch.tick(tick * TICK_NS);
            }
        }
        assertEquals(List.of(
            "INFO snapshot writes were held back for 5.1 s of the last 10.1 s because the replay after a crash approaches " +
                "snapshot.trigger.replay; raise it to trade restart time for throughput",
            "WARN warning writes were held back for 30.0 s of the last 60.0 s, mostly because the volume is short of space; " +
                "delete data or free space"), CollectedEvents.lines("writes were"));
    }

    @Test
    void shouldReportEvenABrieflyFullVolumeButNotEveryTime() {
        try (EventLog log = EventLog.open(EventLog.NO_MEMBER)) {
            final VolumeWatch watch = new VolumeWatch(log);
            final SpaceLedger ledger = new SpaceLedger();
            for (int tick = 0; tick < 50; tick++) {
                watch.onVolume(true, 20 << 20, 22 << 20);
                watch.onVolume(false, 30 << 20, 22 << 20);
                watch.tick(tick * TICK_NS, ledger);
            }
            watch.onVolume(true, 20 << 20, 22 << 20);
            for (int tick = 50; tick < 500; tick++) {
                watch.tick(tick * TICK_NS, ledger);
            }
        }
        final String full = "WARN warning the volume is full, and writes that add data are refused with NO_SPACE: 20 MiB are free, 22 MiB " +
            "are reserved for snapshots and deletes, and at least 2048 KiB more are needed; delete data or free space";
        assertEquals(List.of(full, "INFO warning the volume has room again (30 MiB free): writes are accepted", full),
            CollectedEvents.lines("the volume"));
    }
}
