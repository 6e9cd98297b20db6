package io.cairn.engine.node.events;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.pipeline.report.PipelineCounts;
import io.cairn.wal.io.SimulatedStorageIo;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** What befalls the log and the machine, each told when it begins and when it is over. */
@Timeout(60)
final class HostWatchTest {
    private static final long EVER = 1L << 40;

    private final SimulatedStorageIo disk = new SimulatedStorageIo(1);
    private final PipelineCounts counts = new PipelineCounts();
    private final UnsafeBuffer bytes = new UnsafeBuffer(new byte[1000]);
    private int status;

    @BeforeEach
    void clear() {
        CollectedEvents.clear();
    }

    private StorageEngine launch() {
        return StorageEngine.launch(new EngineContext()
            .dataDirectory(Path.of("/data")).storageIo(disk).handDriven(7).profile("small").set("threading.mode", "invoker")
            .set("wal.segment.size", "64k").set("wal.record.max", "4k").set("wal.segments.ahead", "1").set("snapshot.trigger.ratio", "0"));
    }

    /** Deletes reach the log even if the volume is full. */
    private int delete(final AsyncKeyValue client) {
        client.delete(0, bytes, 0, bytes.capacity());
        while (client.poll((id, answer, index, buffer, offset, length) -> status = answer, 1) == 0) {
            Thread.onSpinWait();
        }
        return status;
    }

    @Test
    @Tag("full")
    void shouldTellWhenTheDiskIsFullAndWhenItHasRoomAgain() {
        try (StorageEngine engine = launch(); AsyncKeyValue client = engine.newClient(); EventLog log = EventLog.open(EventLog.NO_MEMBER)) {
            final HostWatch watch = new HostWatch(log, EngineAccess.log(engine), counts, false);
            watch.tick();
            disk.capacityBytes(0);
            while (delete(client) != ReplyStatus.NO_SPACE) {
                watch.tick();
            }
            watch.tick();
            watch.tick();
            disk.capacityBytes(EVER);
            while (delete(client) == ReplyStatus.NO_SPACE || EngineAccess.log(engine).allocator().isOutOfSpace()) {
                watch.tick();
            }
            watch.tick();
        }
        assertEquals(List.of(
            "WARN warning the disk of the log is full: free some space; writes are refused until then, reads continue",
            "INFO warning the disk of the log has room again"), CollectedEvents.lines(""));
    }

    @Test
    void shouldTellOfDamageOfItsRepairAndOfAMachineThatSlept() {
        try (StorageEngine engine = launch(); EventLog log = EventLog.open(2)) {
            final HostWatch watch = new HostWatch(log, EngineAccess.log(engine), counts, true);
            counts.faultyRanges.set(2);
            watch.tick();
            counts.faultyRanges.set(1);
            counts.repairedRecords.set(3);
            watch.tick();
            counts.faultyRanges.set(0);
            counts.repairedRecords.set(4);
            watch.tick();
            counts.sleptNs.set(TimeUnit.HOURS.toNanos(1));
            watch.tick();
            watch.tick();
        }
        assertEquals(List.of(
            "WARN recovery member 2: the log is damaged in 2 places: fetching the damaged entries from other members",
            "INFO recovery member 2: the log is repaired: 4 damaged records were fetched from other members",
            "WARN warning member 2: this machine slept for 60 minutes: keys and sessions expire as if it had not"),
            CollectedEvents.lines(""));
    }
}
