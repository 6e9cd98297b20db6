package io.cairn.engine.pipeline.link;

import io.cairn.engine.client.ReplyStatus;
import io.cairn.wal.layout.Crc32c;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.function.Consumer;

/**
 * A command of a store in the engine's own process, and then its result. It needs no session, because nothing can lose or repeat it.
 *
 * <p>The caller owns it until it is accepted, and again once it {@linkplain #isDone() is done}. In between it belongs to {@link LocalWrites}, even if
 * the caller has stopped waiting.
 */
public final class LocalWrite {
    /** The least capacity of a write's buffer. No command of the key-value machine has a longer reply. */
    public static final int REPLY_BYTES_MAX = 16;

    /** Null for a blocking write. */
    final Consumer<LocalWrite> listener;
    /** The next write in the list of {@link LocalWrites} that holds this one. */
    LocalWrite next;
    /** True from the engine's acceptance until the next {@link #prepare}. */
    boolean isAccepted;
    /** True once an accepted write has entered one of the lists of {@link LocalWrites}. */
    boolean isListed;
    /** Valid once the write is finished. */
    int status;
    /** The log index once the write is logged, or -1 once it is refused. */
    long index;
    /** The length of the command, and of the reply's body once the write is finished. */
    int length;
    /** The caller sets this and then checks {@link #isDone}; the finishing thread does the reverse. So no wake-up is lost. */
    volatile Thread waiter;
    /** Written last, so it publishes the result to a blocking caller. */
    volatile boolean isDone;

    private final UnsafeBuffer buffer;
    private final ClientChannel readerChannel;
    private int crc;

    /** Creates a reusable blocking write, whose commands are encoded in this buffer from offset 0. */
    public LocalWrite(final UnsafeBuffer buffer) {
        this(buffer, null, null);
    }

    /**
     * Creates an asynchronous write.
     *
     * @param readerChannel the client whose later queries must see this write.
     * @param listener receives the result, possibly under the {@link WriterLock}. It must not throw, block or run application code.
     */
    public LocalWrite(final UnsafeBuffer buffer, final ClientChannel readerChannel, final Consumer<LocalWrite> listener) {
        this.buffer = buffer;
        this.readerChannel = readerChannel;
        this.listener = listener;
    }

    /** Computes the checksum of the command in the buffer, and forgets the previous result. */
    public LocalWrite prepare(final int commandLength) {
        length = commandLength;
        crc = Crc32c.compute(buffer, 0, commandLength);
        isAccepted = false;
        isDone = false;
        return this;
    }

    /** Returns the buffer that holds the command, and the body of the reply once the write is done. */
    public UnsafeBuffer buffer() {
        return buffer;
    }

    /** Returns the length of the command, or of the reply's body once the write is done. */
    public int length() {
        return length;
    }

    public int crc() {
        return crc;
    }

    /** Returns the client whose later queries must see this write, or null. */
    public ClientChannel readerChannel() {
        return readerChannel;
    }

    /** Returns true if the engine has accepted the write, and will therefore finish it. */
    public boolean isAccepted() {
        return isAccepted;
    }

    public boolean isDone() {
        return isDone;
    }

    /** Returns the {@link ReplyStatus} of a write that is done. */
    public int status() {
        return status;
    }

    /** Returns the log index of a write that is logged, or -1 if it was refused. */
    public long index() {
        return index;
    }

    /** Sets the thread to unpark when the write is done; null for none. */
    public void waiter(final Thread thread) {
        waiter = thread;
    }

    /** Completes a write that was not accepted. */
    public void refuse(final int refusal) {
        status = refusal;
        index = -1;
        length = 0;
        isDone = true;
        if (listener != null) {
            listener.accept(this);
        }
    }
}
