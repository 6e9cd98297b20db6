package io.cairn.engine.embedded.pinned;

import io.cairn.engine.node.events.ApiEvents;
import io.cairn.engine.versions.Version;

import java.lang.ref.Cleaner;

/**
 * Closes the version of an iterator or stream: when asked, or once that is unreachable, and then for an iterator with a warning. It must not refer to
 * its reader.
 */
final class VersionRelease implements Runnable {
    private final Version version;
    private final String openingThreadName = Thread.currentThread().getName();
    private final Cleaner.Cleanable cleanable;
    /** The reader stays reachable while it asks, so the action then runs on its own thread. */
    private boolean isAsked;

    VersionRelease(final Object reader, final Version version) {
        this.version = version;
        cleanable = LeakCleaner.SHARED.register(reader, this);
    }

    void close() {
        if (!isAsked) {
            isAsked = true;
            cleanable.clean();
        }
    }

    @Override
    public void run() {
        version.close();
        if (!isAsked && !(version instanceof StreamVersion)) {
            ApiEvents.onIteratorLeaked(openingThreadName, version.index());
        }
    }
}
