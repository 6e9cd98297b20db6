package io.cairn.telemetry;

import jdk.jfr.Description;
import jdk.jfr.Label;
import jdk.jfr.Name;
import jdk.jfr.Threshold;

import java.util.stream.Stream;

/** The JFR event types. Loading them is slow and requires the module {@code jdk.jfr}, so only {@link FlightRecording#poll} triggers it. */
final class EventTypes {
    private EventTypes() {
    }

    /** Creates one event per operation. This initialises each event class, which registers its type with JFR. */
    static OperationEvent[] newEventPerOperation() {
        return Stream.of(Operation.values()).map(EventTypes::newEvent).toArray(OperationEvent[]::new);
    }

    static OperationEvent newEvent(final Operation operation) {
        return switch (operation) {
            case FSYNC -> new Fsync();
            case PAGE_READ -> new PageRead();
            case WRITE_STALL -> new WriteStall();
            case SNAPSHOT -> new Snapshot();
            case CLEANING -> new Cleaning();
            case SEGMENT_PREPARATION -> new SegmentPreparation();
            case ELECTION -> new Election();
        };
    }

    @Name("io.cairn.Fsync")
    @Label("Fsync")
    @Description("An fsync of the log or of the hard state")
    @Threshold("1 ms")
    static final class Fsync extends OperationEvent {
    }

    @Name("io.cairn.PageRead")
    @Label("Page Read")
    @Description("An operation missed the page cache, or waited for a free frame")
    @Threshold("1 ms")
    static final class PageRead extends OperationEvent {
    }

    @Name("io.cairn.WriteStall")
    @Label("Write Stall")
    @Description("Writes were held back; the detail names the cause")
    static final class WriteStall extends OperationEvent {
    }

    @Name("io.cairn.Snapshot")
    @Label("Snapshot")
    @Description("A snapshot, from the decision to take it until it is published or fails")
    static final class Snapshot extends OperationEvent {
    }

    @Name("io.cairn.Cleaning")
    @Label("Cleaning")
    @Description("A snapshot or a compaction copied live pages from older files")
    static final class Cleaning extends OperationEvent {
    }

    @Name("io.cairn.SegmentPreparation")
    @Label("Segment Preparation")
    @Description("A log segment was created or recycled")
    static final class SegmentPreparation extends OperationEvent {
    }

    @Name("io.cairn.Election")
    @Label("Election")
    @Description("A member knew no leader")
    static final class Election extends OperationEvent {
    }
}
