package io.cairn.snapshot.plan;

/** What cleaning needs and frees. That depends on whether a cleaned file can be deleted at once. Implementations keep no state of their own. */
sealed interface CleaningModel permits FileByFileCleaning, MandatoryFallback {
    /** Returns the free bytes that each byte of a writer needs. */
    int weight();

    /** Returns the space to keep free for cleaning, beside that for the next snapshot. {@code stepBytes} is the size of the smallest step. */
    long reserveBytes(long stepBytes);

    /** Returns the space that the live data could take beyond what is free now, if everything were reclaimed. */
    long reusableBytes(long fileBytesMax);

    /** Returns the space without which a compaction cannot go on. */
    long compactionBytes(long stepBytes, long marginBytes, boolean wasFull);

    /** Returns the most that one snapshot may copy if {@code spaceBytes} are left for all its pages. */
    long copyBytesMax(long spaceBytes);

    /** Returns true if what a snapshot copies now would not let any file be deleted. */
    boolean copiesFreeNothing();

    /** Returns true if applying {@code applyBytes} out of the reserve would cost a member the room that it needs to recover by itself. */
    boolean losesRoom(long freeBytes, long applyBytes, long ungrantedBytes);

    /** Returns true if cleaning has to wait for unapplied entries to shrink the state. */
    boolean awaitsEntries(boolean canCompact, long cleaningBytes);

    /** Returns by how much the headroom must exceed that of a short volume before a running compaction may be abandoned. */
    long abandonBytes();
}
