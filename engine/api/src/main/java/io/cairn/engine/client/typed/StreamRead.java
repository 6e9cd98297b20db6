package io.cairn.engine.client.typed;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.RowIterator;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Tells the holder of a stream's version who reads it and how actively, so that it can choose which version to take away. It must not refer to the
 * stream, which would then stay reachable. One thread at a time records the reads, and any thread may look at them.
 */
public final class StreamRead {
    private static final ThreadLocal<StreamRead> OPENING = new ThreadLocal<>();
    /** A member sees a remote reader only between its pages, each of which is four times as long as the last. */
    private static final int PAUSE_PER_READING_TIME = 4;
    /** Lets a fast reader outlast a garbage collection or a slow fsync. */
    private static final long PAUSE_PER_READ_NS = TimeUnit.MICROSECONDS.toNanos(100);
    /** Bounds the time for which an abandoned stream can slow writers. */
    private static final long PAUSE_MAX_NS = TimeUnit.SECONDS.toNanos(10);

    private final Object owner;
    private final boolean isAttended;
    private final boolean mayStopEarly;
    private final long openedNs = System.nanoTime();
    private final AtomicLong count = new AtomicLong(1);
    private final AtomicLong lastNs = new AtomicLong(openedNs);

    public StreamRead(final Object owner, final boolean isAttended) {
        this(owner, isAttended, true);
    }

    /**
     * @param owner identifies the thread or the remote client.
     * @param isAttended true if a terminal operation reads the stream, and will release its version. Such a stream cannot be abandoned.
     * @param mayStopEarly false if that operation wants all rows.
     */
    StreamRead(final Object owner, final boolean isAttended, final boolean mayStopEarly) {
        this.owner = owner;
        this.mayStopEarly = mayStopEarly;
        this.isAttended = isAttended;
    }

    /** Returns the stream for which an application's wrapper of a table is opening an iterator on this thread, or null. */
    public static StreamRead opening() {
        return OPENING.get();
    }

    /** A wrapper may change the rows, so a stream must read through it. The wrapped table learns from {@link #opening} what the iterator is for. */
    RowIterator iterateThrough(final KeyValueTable wrapper, final KeyRange range) {
        final StreamRead outer = OPENING.get();
        OPENING.set(this);
        try {
            return wrapper.iterate(range);
        } finally {
            OPENING.set(outer);
        }
    }

    public void onRead() {
        if (!isAttended) {
            count.lazySet(count.getPlain() + 1);
            lastNs.lazySet(System.nanoTime());
        }
    }

    public Object owner() {
        return owner;
    }

    public boolean isAttended() {
        return isAttended;
    }

    public boolean mayStopEarly() {
        return mayStopEarly;
    }

    /** Returns the number of reads, with the opening as the first. Like {@link #lastNs}, it is recorded only unless the stream is attended. */
    public long count() {
        return count.get();
    }

    public long lastNs() {
        return lastNs.get();
    }

    /** Returns true if the stream has been unread for longer than its reading so far makes likely. Valid only unless it is attended. */
    public boolean seemsAbandoned(final long nowNs) {
        final long readNs = lastNs();
        return nowNs - readNs >= Math.min(PAUSE_MAX_NS, PAUSE_PER_READING_TIME * (readNs - openedNs) + PAUSE_PER_READ_NS * (count() - 1));
    }
}
