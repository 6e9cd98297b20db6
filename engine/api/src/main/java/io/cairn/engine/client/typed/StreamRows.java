package io.cairn.engine.client.typed;

import java.util.Iterator;
import java.util.List;
import java.util.Spliterators;
import java.util.function.Consumer;

/**
 * The source of a {@link OneStateStream}. It opens its rows at the first read, when it knows how many are wanted and whether a terminal operation
 * reads them. It releases them at their end. Not thread-safe.
 */
public final class StreamRows<T> extends Spliterators.AbstractSpliterator<T> {
    private final Opener<T> opener;
    private long skipped;
    private long rowsLeft = Long.MAX_VALUE;
    private boolean isAttended;
    private boolean mayStopEarly = true;
    private boolean isClosed;
    /** Both are null before the first read, and the second again after the release. */
    private StreamRead read;
    private Opened<T> opened;

    /** Opens rows of one state. */
    @FunctionalInterface
    public interface Opener<T> {
        /**
         * @param skipped the number of leading rows to leave out.
         * @param rowsMax no more than these will be read after them; at least 1.
         */
        Opened<T> open(StreamRead read, long skipped, long rowsMax);
    }

    /** Rows, and the task that releases their version. That may run after their end has released it. */
    public record Opened<T>(Iterator<T> rows, Runnable release) {
        /** Returns rows that need no version. */
        public static <T> Opened<T> of(final List<T> rows) {
            return new Opened<>(rows.iterator(), () -> { });
        }

        /** Reads and drops the leading rows, for a source that has no faster way to skip them. */
        public Opened<T> after(final long skipped, final StreamRead read) {
            try {
                for (long i = 0; i < skipped && rows.hasNext(); i++) {
                    rows.next();
                    read.onRead();
                }
                return this;
            } catch (final Throwable ex) {
                release.run();
                throw ex;
            }
        }
    }

    StreamRows(final Opener<T> opener) {
        super(Long.MAX_VALUE, ORDERED | NONNULL);
        this.opener = opener;
    }

    /** Call this and the next two methods only before the first read. */
    void skip(final long count) {
        skipped = sum(skipped, count);
        rowsLeft = rowsLeft == Long.MAX_VALUE ? rowsLeft : Math.max(0, rowsLeft - count);
    }

    void limit(final long count) {
        rowsLeft = Math.min(rowsLeft, count);
    }

    /** Promises a call of {@link #close}. */
    void attend() {
        isAttended = true;
    }

    /** Adds two counts, of which {@link Long#MAX_VALUE} means all. */
    public static long sum(final long first, final long second) {
        return first + second < 0 ? Long.MAX_VALUE : first + second;
    }

    @Override
    public boolean tryAdvance(final Consumer<? super T> action) {
        if (rowsLeft == 0) {
            return false;
        }
        final Iterator<T> rows = rows();
        if (!rows.hasNext()) {
            rowsLeft = 0;
            close();
            return false;
        }
        final T row = rows.next();
        read.onRead();
        if (--rowsLeft == 0) {
            close();
        }
        action.accept(row);
        return true;
    }

    private Iterator<T> rows() {
        if (isClosed) {
            throw new IllegalStateException("the stream is closed");
        }
        if (opened == null) {
            read = new StreamRead(Thread.currentThread().getId(), isAttended, mayStopEarly);
            opened = opener.open(read, skipped, rowsLeft);
        }
        return opened.rows();
    }

    @Override
    public void forEachRemaining(final Consumer<? super T> action) {
        attend();
        mayStopEarly = false;
        try {
            super.forEachRemaining(action);
        } finally {
            close();
        }
    }

    void close() {
        final Opened<T> released = opened;
        isClosed = true;
        opened = null;
        if (released != null) {
            released.release().run();
        }
    }
}
