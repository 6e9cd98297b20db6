package io.cairn.engine.node.events;

import org.slf4j.LoggerFactory;

/** Logs resources that the application failed to close. Called on a cleaner thread, which may block, and possibly after the engine is closed. */
public final class LeakEvents {
    private LeakEvents() {
    }

    /**
     * @param opener the name of the thread that opened the iterator.
     * @param index the last log index in the state that the iterator was reading.
     */
    public static void onIteratorLeaked(final String opener, final long index) {
        LoggerFactory.getLogger(EventTopic.WARNING.loggerName()).warn(
            "an iterator that thread '{}' opened at entry {} was never closed and kept pages from being reused: use try-with-resources",
            opener, index);
    }
}
