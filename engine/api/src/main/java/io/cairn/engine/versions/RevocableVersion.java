package io.cairn.engine.versions;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.StreamPosition;
import io.cairn.engine.client.typed.StreamRead;
import io.cairn.fsm.ReadView;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The version of a stream, which any thread may take away at any time without waiting for the reader. Its reads then throw.
 *
 * <p>No read returns anything from a page that was released:
 * <ol>
 * <li>A query runs between an increment and a decrement of {@link #state}, and starts only if the increment finds {@link #ENDED} clear. The pin is
 * released only by the thread whose update leaves exactly {@code ENDED}: the one that sets the bit if no query runs, and otherwise the last query.
 * All updates are atomic on one word, so each query either precedes the release or never starts.</li>
 * <li>A reader of the {@link #view} is not counted. Like a get on the live state, it copies inside a guard of the page memory, which keeps the frames
 * mapped, and checks after each page that the pin is still held. Otherwise it discards the copy and sends a query, which throws.</li>
 * </ol>
 */
public final class RevocableVersion implements Version {
    /** Begins the message of each version that was taken away. */
    public static final String TAKEN = "the state of this stream was taken away, because ";

    private static final int ENDED = 1 << 30;

    final StreamRead read;

    private final Consumer<RevocableVersion> onClosed;
    private final long index;
    private final StreamPosition position;
    /** The number of running queries, and {@link #ENDED}. */
    private final AtomicInteger state = new AtomicInteger();
    /** Null once it is released, so that an abandoned stream keeps no buffers. */
    private volatile Version version;
    /** Written before {@link #ENDED} is set. */
    private volatile Reason reason = Reason.CLOSED;

    /** Why a stream has no version any more. */
    public enum Reason {
        CLOSED(ReplyStatus.CLOSED, "the stream or its store is closed"),
        TOO_MANY(ReplyStatus.UNAVAILABLE, TAKEN + "too many streams were unfinished; close those that you abandon, or use iterate or page"),
        NO_ROOM(ReplyStatus.UNAVAILABLE, TAKEN + "writers needed the room of its old rows; use page, which keeps no old rows"),
        REPLACED(ReplyStatus.UNAVAILABLE, TAKEN + "the node has loaded a snapshot; begin again, or use iterate or page");

        public final String text;

        private final int status;

        Reason(final int status, final String text) {
            this.status = status;
            this.text = text;
        }
    }

    RevocableVersion(final Version version, final StreamRead read, final Consumer<RevocableVersion> onClosed) {
        this.version = version;
        this.read = read;
        this.onClosed = onClosed;
        index = version.index();
        position = version.position();
    }

    @Override
    public long index() {
        return index;
    }

    @Override
    public StreamPosition position() {
        return position;
    }

    @Override
    public ReadView view() {
        final Version held = version;
        return held == null ? null : held.view();
    }

    @Override
    public Answer query(final byte[] query) {
        final Answer answer = tryRead(held -> held.query(query));
        if (answer == null) {
            throw new KeyValueException(reason.status, reason.text);
        }
        return answer;
    }

    /** Runs a query, whose result must not refer to pages. Returns null if the version has ended. */
    public <T> T tryRead(final Function<Version, T> query) {
        if (isEnded(state.getAndUpdate(seen -> isEnded(seen) ? seen : seen + 1))) {
            return null;
        }
        try {
            return query.apply(version);
        } finally {
            if (state.decrementAndGet() == ENDED) {
                release();
            }
        }
    }

    private static boolean isEnded(final int state) {
        return (state & ENDED) != 0;
    }

    /** Returns null while the version can be read. */
    public Reason endReason() {
        return isEnded(state.get()) ? reason : null;
    }

    void take(final Reason why) {
        reason = why;
        end();
    }

    private void end() {
        if (state.getAndUpdate(seen -> seen | ENDED) == 0) {
            release();
        }
    }

    private void release() {
        final Version held = version;
        version = null;
        held.close();
    }

    @Override
    public void close() {
        onClosed.accept(this);
        end();
    }
}
