package io.cairn.engine.pipeline.space;

import io.cairn.engine.pipeline.space.SpaceLedger.Request;

/** The part of the {@link SpaceLedger} that says what waits to be logged, and what was refused. Writer: Sequencer. */
public final class SpaceDemands {
    /** A batch that was refused because its pages might fit neither the memory nor the disk. */
    public record MemoryRefusal(int commandLength, long neededBytes, long memoryBytes, long diskBytes) {
        public String explain() {
            return "this commit may change " + (neededBytes + (1 << 20) - 1 >> 20) + " MiB of pages, but there are only " + (memoryBytes >> 20) +
                " MiB of memory and " + (diskBytes >> 20) + " MiB of disk space for them; split it, or add memory or disk space";
        }
    }

    /** The request of the command that waits for disk space. */
    public volatile Request request = Request.NONE;
    /** The batch that waits for its footprint, or null. */
    public volatile FootprintRequest footprintRequest;
    /** For how long timers have been late, because their ticks add data and there is no room; 0 if they are not. */
    public volatile long timersWaitedMs;

    /** The cost of the last refused command, or 0 if this volume was not the cause. */
    public volatile long refusedBytes;
    /** The commands refused for lack of space on this volume. */
    public volatile long refusalCount;
    public volatile MemoryRefusal memoryRefusal;

    /** Records a {@code NO_SPACE} for its message. */
    public void onRefused(final long costBytes) {
        refusedBytes = costBytes;
        refusalCount += costBytes > 0 ? 1 : 0;
    }
}
