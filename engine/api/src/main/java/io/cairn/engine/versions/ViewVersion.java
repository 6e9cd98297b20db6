package io.cairn.engine.versions;

import io.cairn.engine.client.StreamPosition;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Limits;
import io.cairn.fsm.ReadView;
import io.cairn.fsm.Reply;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.function.Supplier;

/** A {@link Version} backed by a read view in this process. */
public final class ViewVersion implements Version {
    /** The largest reply buffer, which fits one row with the longest key and value. */
    public static final int LENGTH_MAX = Limits.VALUE_BYTES_CAP + Limits.KEY_BYTES_MAX + (16 << 10);

    private static final int LENGTH_FIRST = 2 << 10;
    private static final int LENGTH_USUAL = 256 << 10;
    /** A longer buffer serves only the query that needed it. */
    private static final int KEPT_LENGTH_MAX = 4 << 20;

    private final ReadView view;
    /** Both are null before the first query. */
    private Reply reply;
    private UnsafeBuffer buffer;
    private int nextLength = LENGTH_USUAL;
    private StreamPosition position;

    /** Creates a version that owns and closes the view. */
    public ViewVersion(final ReadView view) {
        this.view = view;
    }

    /**
     * Creates a version that owns the view, for a reader in this process. Queries are cheap there, so the reply buffer starts small and grows, which
     * keeps open iterators small.
     */
    public static ViewVersion local(final ReadView view) {
        final ViewVersion version = new ViewVersion(view);
        version.nextLength = LENGTH_FIRST;
        return version;
    }

    /** Sets the position of the view, which may be null. Call it before the version is used. */
    public ViewVersion at(final StreamPosition ofView) {
        position = ofView;
        return this;
    }

    @Override
    public StreamPosition position() {
        return position;
    }

    public boolean hasLostPages() {
        return view.hasLostPages();
    }

    @Override
    public ReadView view() {
        return view;
    }

    @Override
    public long index() {
        return view.index();
    }

    @Override
    public Supplier<Version> copies() {
        return () -> new ViewVersion(view.again()).at(position);
    }

    @Override
    public Answer query(final byte[] query) {
        if (buffer != null && buffer.capacity() > KEPT_LENGTH_MAX) {
            buffer = null;
        }
        int length = nextLength;
        while (query(new UnsafeBuffer(query), length) == ApplyStatus.REPLY_TOO_LONG && length < LENGTH_MAX) {
            length = Math.min(Math.max(2 * length, reply.neededLength()), LENGTH_MAX);
        }
        nextLength = Math.min(2 * length, LENGTH_USUAL);
        return new Answer(reply.status(), new UnsafeBuffer(buffer, reply.offset(), reply.length()));
    }

    private int query(final UnsafeBuffer query, final int lengthMax) {
        if (buffer == null || buffer.capacity() < lengthMax) {
            reply = new Reply();
            buffer = new UnsafeBuffer(new byte[lengthMax]);
        }
        view.query(query, 0, query.capacity(), reply.wrap(buffer, 0, lengthMax));
        return reply.status();
    }

    @Override
    public void close() {
        view.close();
    }
}
