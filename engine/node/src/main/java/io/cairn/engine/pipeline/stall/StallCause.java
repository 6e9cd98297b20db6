package io.cairn.engine.pipeline.stall;

import io.cairn.engine.status.EngineCounter;
import io.cairn.snapshot.plan.Reason;

import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;

/** Why writes are held back. The first three have the number and the text of the snapshot that relieves them. */
public enum StallCause {
    CACHE(Reason.DIRTY, EngineCounter.WRITE_STALL_BY_CACHE),
    REPLAY(Reason.REPLAY, EngineCounter.WRITE_STALL_BY_REPLAY),
    SPACE(Reason.SPACE, EngineCounter.WRITE_STALL_BY_SPACE),
    EVENTS(101, "events wait for the disk", EngineCounter.WRITE_STALL_BY_EVENTS),
    SPILL(102, "changed pages exceed the memory and go to a file", EngineCounter.WRITE_STALL_BY_SPILL),
    BACKLOG(103, "too many entries are not applied yet", EngineCounter.WRITE_STALL_BY_BACKLOG),
    PAGES(104, "the state is short of free pages", EngineCounter.WRITE_STALL_BY_PAGES),
    FOOTPRINT(105, "the pages that a large batch changes are being counted", EngineCounter.WRITE_STALL_BY_FOOTPRINT),
    SEGMENT(106, "no log segment is ready", EngineCounter.WRITE_STALL_BY_SEGMENT),
    REPLICATION(107, "earlier writes are not replicated yet", EngineCounter.WRITE_STALL_BY_REPLICATION),
    UPGRADE(108, "the feature level or the state machine's version may be about to rise", EngineCounter.WRITE_STALL_BY_UPGRADE);

    /** The value of {@link EngineCounter#WRITE_STALL_REASON}. Never reused. */
    public final int number;
    /** A clause for messages. */
    public final String text;
    public final EngineCounter counter;

    StallCause(final Reason reason, final EngineCounter counter) {
        this(reason.ordinal(), reason.text(), counter);
    }

    StallCause(final int number, final String text, final EngineCounter counter) {
        this.number = number;
        this.text = text;
        this.counter = counter;
    }

    public static Optional<StallCause> withNumber(final long number) {
        return Arrays.stream(values()).filter(cause -> cause.number == number).findFirst();
    }

    /** Returns the last word of its counter's name. */
    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}
