package io.cairn.engine.transaction.port;

/** Tracks whether several reads of the live state all saw the same version. Not thread-safe. */
public final class ReadSpan {
    /** The index to record for a read during which the state changed. */
    public static final long UNKNOWN = -1;

    private static final long TIME_OF_ENTRY = -1;

    private boolean isEmpty = true;
    private boolean isOneVersion = true;
    private boolean isLocal;
    private long firstIndex;
    private long firstTimeMs;
    /** The log time of the entry at {@link #firstIndex}, once a pinned read has shown it. */
    private long entryTimeMs = TIME_OF_ENTRY;

    /** Records a read of a pinned version of this process. It agrees with a query at its index, and with a local read at its index and time. */
    public void addPinned(final long index, final long timeMs) {
        if (isEmpty || index == firstIndex) {
            entryTimeMs = timeMs;
        }
        add(index);
    }

    /** Records a query that the pipeline answered at the given index. */
    public void add(final long index) {
        add(index, TIME_OF_ENTRY);
    }

    /** Records a read on the caller's thread. The log time is compared too, because the writer may publish the next entry's time before its index. */
    public void add(final long index, final long timeMs) {
        if (isEmpty) {
            isEmpty = false;
            isLocal = timeMs != TIME_OF_ENTRY;
            firstIndex = index;
            firstTimeMs = timeMs;
        } else if (index == UNKNOWN || index != firstIndex || resolve(timeMs) != resolve(firstTimeMs)) {
            isOneVersion = false;
        }
    }

    private long resolve(final long timeMs) {
        return timeMs == TIME_OF_ENTRY ? entryTimeMs : timeMs;
    }

    /** Returns the span in which these reads go on, after a query at the given index has validated them. */
    public ReadSpan continuedAt(final long index) {
        final ReadSpan later = new ReadSpan();
        later.add(index);
        later.isLocal = isLocal;
        return later;
    }

    /** Returns the index of the first read, or {@link #UNKNOWN}. */
    public long firstIndex() {
        return firstIndex;
    }

    /** Returns true if a row of that index had expired for the first read, which on the caller's thread may see the next entry's time. */
    public boolean hadExpired(final long expiryMs) {
        return isLocal && expiryMs <= firstTimeMs;
    }

    /** Returns true if the first read ran on the caller's thread. */
    public boolean isLocal() {
        return isLocal;
    }

    /** Returns true if all reads saw one version. Always true after a single read, which is atomic. */
    public boolean isOneVersion() {
        return isOneVersion;
    }
}
