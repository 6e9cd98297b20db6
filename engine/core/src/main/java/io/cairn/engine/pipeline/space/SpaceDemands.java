package io.cairn.engine.pipeline.space;

import io.cairn.engine.pipeline.space.SpaceLedger.Request;

/** The part of the {@link SpaceLedger} that says what waits to be logged, and what was refused. Writer: Sequencer. */
public final class SpaceDemands {
    /** A batch that was refused because its pages might fit neither the memory nor the disk. */
    public record MemoryRefusal(int commandLength, long neededBytes, long availableBytes) {
        public String explain() {
            return "the pages that this commit changes need about " + (neededBytes + (1 << 20) - 1 >> 20) + " MiB of memory, and the process has " +
                (availableBytes >> 20) + " MiB for them; split it, or give the process more memory";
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
}
