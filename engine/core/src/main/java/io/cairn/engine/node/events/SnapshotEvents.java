package io.cairn.engine.node.events;

import io.cairn.snapshot.SnapshotManifest;
import org.slf4j.event.Level;

/**
 * What the Snapshotter has to say, on its own thread.
 */
public final class SnapshotEvents {
    private final EventLog log;

    public SnapshotEvents(final EventLog log) {
        this.log = log;
    }

    /**
     * A snapshot was published.
     *
     * @param durationNs from the decision to the publication.
     */
    public void onTaken(final long durationNs, final SnapshotManifest manifest) {
        log.tell(EventTopic.SNAPSHOT, Level.INFO, "took " + (manifest.isIncremental() ? "an incremental" : "a") + " snapshot at entry " +
            manifest.index() + ": " + EventText.bytes(manifest.lengthBytes()) + " in " + EventText.duration(durationNs));
    }

    /**
     * A snapshot could not be taken, sent or installed.
     *
     * @param cause why, and the way out.
     */
    public void onFailed(final Throwable cause) {
        log.tell(EventTopic.SNAPSHOT, Level.WARN, EventText.of(cause) + "; the log is kept, and the snapshot is tried again", cause);
    }

    /**
     * Another member has installed what it was sent.
     *
     * @param index         last entry of it.
     * @param isIncremental true when that was what the member lacked, false when it was the whole.
     */
    public void onSent(final int peer, final long index, final long bytes, final boolean isIncremental) {
        log.tell(EventTopic.SNAPSHOT, Level.INFO,
            "sent member " + peer + (isIncremental ? " an incremental snapshot" : " a snapshot") +
                " up to entry " + index + ": " + EventText.bytes(bytes));
    }

    /**
     * A transfer ended before its time.
     *
     * @param why as the sender knows it.
     */
    public void onNotSent(final int peer, final String why) {
        log.tell(EventTopic.SNAPSHOT, Level.DEBUG, "a snapshot did not reach member " + peer + ", and is sent again if it still needs one: " + why);
    }

    /**
     * A snapshot of another member is the state here.
     *
     * @param index last entry of it.
     */
    public void onInstalled(final long index) {
        log.tell(EventTopic.SNAPSHOT, Level.INFO, "installed a snapshot of another member, up to entry " + index);
    }

    /**
     * Something on the disk is not what was written.
     *
     * @param finding what, where, and the way out.
     */
    public void onDamage(final Throwable finding) {
        log.tell(EventTopic.WARNING, Level.WARN, EventText.of(finding), finding);
    }
}
