package io.cairn.engine.pipeline.space;

import io.cairn.engine.pipeline.space.SpaceLedger.Request;

/** The part of the {@link SpaceLedger} that says what waits to be logged, and what was refused. Writer: Sequencer. */
public final class SpaceDemands {
    /** The request of the command that waits for disk space. */
    public volatile Request request = Request.NONE;
    /** The last entry that may make room for the command that waits: {@link Long#MAX_VALUE} while ticks remove rows, and 0 if none waits. */
    public volatile long awaitedIndex;
    /** The batch that waits for its footprint, or null. */
    public volatile FootprintRequest footprintRequest;
    /** For how long timers have been late, because their ticks add data and there is no room; 0 if they are not. */
    public volatile long timersWaitedMs;
    /** Grows whenever a command waits for old pages, such as those that a snapshot holds. */
    public volatile long pageShortages;

    /** The cost of the last refused command, or 0 if this volume was not the cause. */
    public volatile long refusedBytes;
    /** The memory that was left for its pages, if they did not fit that either; otherwise 0. */
    public volatile long refusedMemoryBytes;
    /** The commands refused for lack of space on this volume. */
    public volatile long refusalCount;

    /** Records a {@code NO_SPACE} for its message. */
    public void onRefused(final long costBytes, final long memoryBytes) {
        refusedMemoryBytes = memoryBytes;
        refusedBytes = costBytes;
        refusalCount += costBytes > 0 ? 1 : 0;
    }
}
