package io.cairn.engine.embedded;

/** Finds out whether several reads of the live state all saw the same version. One thread at a time. */
final class ReadSpan {
    /** The index of a read during which the state changed. */
    static final long UNKNOWN = -1;

    private static final long TIME_OF_ENTRY = -1;

    private boolean isEmpty = true;
    private boolean isOneVersion = true;
    private long firstIndex;
    private long firstTimeMs;

    /** Notes a query that was answered at this index. */
    void add(final long index) {
        add(index, TIME_OF_ENTRY);
    }

    /** Notes a read on the caller's thread, which may see the log time of the next entry before its index. */
    void add(final long index, final long timeMs) {
        if (isEmpty) {
            isEmpty = false;
            firstIndex = index;
            firstTimeMs = timeMs;
        } else if (index == UNKNOWN || index != firstIndex || timeMs != firstTimeMs) {
            isOneVersion = false;
        }
    }

    /** @return true also after a single read, which is atomic by itself. */
    boolean isOneVersion() {
        return isOneVersion;
    }
}
