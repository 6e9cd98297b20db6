package io.cairn.engine.embedded.pinned;

import io.cairn.engine.client.RowIterator;
import io.cairn.engine.node.events.ApiEvents;
import io.cairn.engine.versions.Version;

import java.lang.ref.Cleaner;

/** Closes the version of an iterator: when asked, or with a warning once the iterator is unreachable. It must not refer to the iterator. */
final class VersionRelease implements Runnable {
    private final Version version;
    private final String openingThreadName = Thread.currentThread().getName();
    private final Cleaner.Cleanable cleanable;
    /** The iterator stays reachable while it asks, so the action then runs on its own thread. */
    private boolean isAsked;

    VersionRelease(final RowIterator iterator, final Version version) {
        this.version = version;
        cleanable = LeakCleaner.SHARED.register(iterator, this);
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
        if (!isAsked) {
            ApiEvents.onIteratorLeaked(openingThreadName, version.index());
        }
    }
}
