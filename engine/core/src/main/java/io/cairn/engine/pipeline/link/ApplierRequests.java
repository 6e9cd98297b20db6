package io.cairn.engine.pipeline.link;

/**
 * What other agents and readers ask of the Applier, which does it between two entries: each a desk with one request at a time. Whoever asks signals
 * {@link #wakeup()} afterwards.
 *
 * @param snapshot  Snapshotter: freeze the state for a snapshot.
 * @param increment Snapshotter: freeze it for what is sent to another member.
 * @param install   Snapshotter and Sequencer: let a state that was received take the place of the one in use.
 * @param rebuild   take an older state in place of a damaged one.
 * @param views     any thread: freeze the state for those who read it.
 * @param digests   any thread: the digest at an entry that the log marks.
 */
public record ApplierRequests(
    SnapshotHandover snapshot,
    SnapshotHandover increment,
    InstallHandover install,
    RebuildHandover rebuild,
    ViewMailbox views,
    DigestMailbox digests,
    Wakeup wakeup) {
    /** Nothing is asked yet. */
    public ApplierRequests(final Wakeup wakeup) {
        this(
            new SnapshotHandover(), new SnapshotHandover(), new InstallHandover(), new RebuildHandover(), new ViewMailbox(), new DigestMailbox(),
            wakeup);
    }
}
