package io.cairn.engine.pipeline.space;

import io.cairn.engine.pipeline.signal.Position;
import io.cairn.fsm.census.TreeCensus;

import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;

/** The part of the {@link SpaceLedger} that says what applied entries have cost, and describes the state for pricing the next. Writer: Applier. */
public final class SpaceCharges {
    /** The cost of all entries applied since the start. It is published before the applied index. */
    public final Position totalBytes = new Position(0);
    /** The cost of the committed entry before which the Applier has paused, or 0. */
    public volatile long awaitedEntryBytes;

    /** The last count of the state's pages, if any, and whether it was made since the last snapshot began. */
    public volatile TreeCensus census = TreeCensus.UNKNOWN;
    public volatile boolean isCensusCurrent;
    /** The pages of the state, and its {@code timerPagesBound}. */
    public volatile long livePages;
    public volatile long timerPages;
    /** True while {@link #livePages} includes those of deleted ranges, tables or values. It is published after them. */
    public volatile boolean hasDroppedPages;
    /** The Applier has freed all pages that it could since {@link SpaceDemands#pageShortages} had this value. */
    public volatile long answeredShortages;
    /** The pages that ticks have added since the start, less those they freed, and what the last one to change that added. */
    public volatile long tickGrowthPages;
    public volatile long tickStepPages;
    /** The tables of the state in which a put may also write a note for secondary indexes. */
    public volatile IntPredicate mayNote = tableId -> false;
    public volatile BooleanSupplier mayNoteAny = () -> false;

    /** The dirty bytes and the page cache's changed bytes when the last snapshot was captured. They are published before its state. */
    public volatile long capturedDirtyBytes;
    public volatile long capturedChangedBytes;
}
