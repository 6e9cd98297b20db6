package io.cairn.snapshot.plan;

/** The disk space that each holder may take until the next plan. Only the {@link DiskBudget} writes it, on the Snapshotter. */
public final class Grants {
    /** The cost that may be added from now on: by commands that may add data, by other commands, and by applying committed entries. */
    public long growthBytes;
    public long deleteBytes;
    public long applyBytes;
    /** A delete of up to this cost is accepted on a full volume. */
    public long deleteReserveBytes;
    /** True if the waiting command does not fit, and waiting would not help. */
    public boolean refusesCommand;

    /** The most that one snapshot may copy from older files, and whether that is nothing because of open views, or of hard links. */
    public long cleaningBytes;
    public boolean isPinnedByViews;
    public boolean isPinnedByLinks;
    /** The space that the log must leave free on its volume. */
    public long logMustLeaveBytes;
    /** The space for scratch files with the pages of views, which free deleted snapshots. It includes the cleaning reserve. */
    public long scratchBytes;
    /** The space for the temporary file of a transfer. */
    public long temporaryBytes;
    /** The bytes that may be added to spill files. */
    public long spillBytes;

    /** The free space beyond all reserves, and the part of it that commands which add data may take. Both are negative on a full volume. */
    public long headroomBytes;
    public long growthHeadroomBytes;
}
