package io.cairn.engine.pipeline.sequencer;

import io.cairn.engine.pipeline.stall.StallCause;

import java.util.concurrent.TimeUnit;

/** What a {@link WriteRule} says about an entry. Each kind of wait brings its terms as data; docs/decisions/write-gate.md has their table. */
enum Verdict {
    FITS(null), REFUSE(null),
    AWAIT_SLOT(StallCause.BACKLOG),
    /** Earlier commands have reserved the room. They will use less than that. */
    AWAIT_RESERVED_PAGES(StallCause.PAGES), AWAIT_RESERVED_SPACE(StallCause.SPACE),
    /** The {@link EarlierEntries} are not applied yet, or the pages of the rows that they removed are not freed yet. */
    AWAIT_EARLIER_ENTRIES(StallCause.PAGES, true, 30),
    /** Keys are about to expire, or old page versions are being freed. */
    AWAIT_FREE_PAGES(StallCause.PAGES, false, 1),
    /** A snapshot holds the pages, as old versions. It is asked to end at full speed, and each of its steps restarts the time limit. */
    AWAIT_SNAPSHOT(StallCause.PAGES, true, 30),
    /** The Applier is asked to count the state's pages, or those that the batch reaches, because that may lower the bound. */
    AWAIT_CENSUS(StallCause.SPACE), AWAIT_FOOTPRINT(StallCause.FOOTPRINT, true, 0),
    /** The Snapshotter is asked to make room, or the members whose volumes are full to find out whether they have gained some. */
    AWAIT_SPACE(StallCause.SPACE, true, 30),
    AWAIT_SEGMENT(StallCause.SEGMENT), AWAIT_TURN(StallCause.REPLICATION), AWAIT_UPGRADE(StallCause.UPGRADE);

    /** Null unless this is a wait. */
    final StallCause cause;
    /** True if later commands wait too, so that small ones cannot starve a large one, and a footprint stays valid. */
    final boolean blocksOthers;
    /** After this time the rule refuses. It is 0 for a wait that only depends on the pipeline's progress, which the caller's deadline bounds. */
    final long waitMaxNs;

    Verdict(final StallCause cause) {
        this(cause, false, 0);
    }

    Verdict(final StallCause cause, final boolean blocksOthers, final int waitMaxSeconds) {
        this.cause = cause;
        this.blocksOthers = blocksOthers;
        waitMaxNs = TimeUnit.SECONDS.toNanos(waitMaxSeconds);
    }
}
