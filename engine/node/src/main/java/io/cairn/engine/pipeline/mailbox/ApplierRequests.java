package io.cairn.engine.pipeline.mailbox;

import io.cairn.engine.pipeline.signal.Wakeup;

/**
 * The requests that the Applier serves between two entries. After making a request, the requester signals {@link #wakeup()}.
 *
 * @param snapshot freezes the state so that the Snapshotter can write a snapshot.
 * @param incremental freezes the state so that the Snapshotter can send an incremental snapshot to another member.
 * @param install replaces the state with a snapshot received from another member.
 * @param rebuild replaces a damaged state with an older one.
 * @param views the readers that wait for the end of an entry, or for a flush of buffered puts.
 * @param digests computes the state's digest at a marked log entry; any thread may ask.
 */
public record ApplierRequests(
    SnapshotHandover snapshot,
    SnapshotHandover incremental,
    InstallHandover install,
    RebuildHandover rebuild,
    ViewWaiters views,
    DigestMailbox digests,
    Wakeup wakeup) {
    public ApplierRequests(final Wakeup wakeup) {
        this(
            new SnapshotHandover(), new SnapshotHandover(), new InstallHandover(), new RebuildHandover(), new ViewWaiters(), new DigestMailbox(),
            wakeup);
    }
}
