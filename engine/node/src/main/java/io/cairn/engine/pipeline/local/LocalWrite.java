package io.cairn.engine.pipeline.local;

import io.cairn.engine.client.ReplyStatus;
import io.cairn.fsm.Reply;
import io.cairn.wal.layout.Crc32c;
import org.agrona.UnsafeApi;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/**
 * A command of a store in the engine's own process, and then its result. It needs no session, because nothing can lose or repeat it. It can also
 * carry a query, which its caller runs and the engine never accepts.
 *
 * <p>The caller owns it until it is accepted, and again once it {@linkplain #isDone() is done}. In between it belongs to {@link LocalWrites}, even if
 * the caller has stopped waiting.
 */
public final class LocalWrite implements CycleArbiter.Request {
    /** The least capacity of a write's buffer. No command of the key-value machine has a longer reply. */
    public static final int REPLY_BYTES_MAX = 16;

    private static final long STATE = UnsafeApi.objectFieldOffset(LocalWrite.class, "state");
    private static final int AWAITED = 0;
    private static final int DONE = -1;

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
    /** The window that an asynchronous or abandoned write counts against, and the permits that an asynchronous one holds. */
    WriteWindow window;
    int permits;

    /** The caller sets this and then checks {@link #isDone}; the finishing thread does the reverse. So no wake-up is lost. */
    private volatile Thread waiter;
    /** {@link #AWAITED}, {@link #DONE}, or the permits of an abandoned write. Written last, so it publishes the result to a blocking caller. */
    private volatile int state;
    /** Null for an asynchronous write. */
    private final WriterLock.Waiter lockWaiter;
    private final UnsafeBuffer buffer;
    private final Channel readerChannel;
    private int crc;
    /** Null if the caller waits without a limit. Owner: the caller. */
    private Deadline deadline;

    /** The time at which a caller stops waiting. */
    public interface Deadline {
        long leftNs();
    }

    /** What an asynchronous write reports to the connection of its store. */
    public interface Channel {
        /** Makes the connection's later queries wait for the entry with this index. */
        void lastAppendedIndex(long index);

        /** Counts a write that found the {@link WriteWindow} full. */
        void onBackPressured();
    }

    /** Creates a reusable blocking write, whose commands are encoded in this buffer from offset 0. */
    public LocalWrite(final UnsafeBuffer buffer) {
        this(buffer, null, null);
    }

    /**
     * Creates an asynchronous write.
     *
     * @param readerChannel the client whose later queries must see this write.
     * @param listener receives the result on the thread that runs the duty cycle, unless the engine has stopped. It must not throw, block or
     *     run application code.
     */
    public LocalWrite(final UnsafeBuffer buffer, final Channel readerChannel, final Consumer<LocalWrite> listener) {
        this.buffer = buffer;
        this.readerChannel = readerChannel;
        this.listener = listener;
        lockWaiter = listener == null ? new WriterLock.Waiter() : null;
    }

    /** Computes the checksum of the command in the buffer, and forgets the previous result. */
    public LocalWrite prepare(final int commandLength) {
        length = commandLength;
        crc = Crc32c.compute(buffer, 0, commandLength);
        isAccepted = false;
        deadline = null;
        state = AWAITED;
        return this;
    }

    /** Limits how long the caller of a prepared write waits, unless the deadline is null. */
    public LocalWrite until(final Deadline callDeadline) {
        deadline = callDeadline;
        return this;
    }

    @Override
    public boolean hasDeadline() {
        return deadline != null;
    }

    @Override
    public long leftNs() {
        return deadline == null ? Long.MAX_VALUE : deadline.leftNs();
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
    public Channel readerChannel() {
        return readerChannel;
    }

    /** Returns true if the engine has accepted the write, and will therefore finish it. */
    public boolean isAccepted() {
        return isAccepted;
    }

    public WriterLock.Waiter lockWaiter() {
        return lockWaiter;
    }

    @Override
    public boolean isDone() {
        return state == DONE;
    }

    /** Returns the {@link ReplyStatus} of a write that is done. */
    public int status() {
        return status;
    }

    /** Returns the log index of a write that is logged, or -1 if it was refused. */
    public long index() {
        return index;
    }

    @Override
    public void waiter(final Thread thread) {
        waiter = thread;
    }

    /** Returns false if the write is done already. */
    boolean tryAbandon(final int heldPermits) {
        return UnsafeApi.compareAndSetInt(this, STATE, AWAITED, heldPermits);
    }

    /**
     * Copies a reply over the request, into a new array if it is longer than the buffer.
     *
     * @return false, with the request unchanged, if the heap has no room for it.
     */
    boolean tryCopy(final Reply reply) {
        if (reply.length() > buffer.capacity()) {
            try {
                buffer.wrap(new byte[reply.length()]);
            } catch (final OutOfMemoryError ex) {
                return false;
            }
        }
        buffer.putBytes(0, reply.buffer(), reply.offset(), reply.length());
        return true;
    }

    /** Completes a query on its caller's thread. Returns false if the heap has no room for the reply. */
    public boolean tryAnswer(final long appliedIndex, final Reply reply) {
        if (!tryCopy(reply)) {
            return false;
        }
        status = reply.status();
        index = appliedIndex;
        length = reply.length();
        state = DONE;
        return true;
    }

    /** Completes a write that is in no list of {@link LocalWrites}. */
    public void refuse(final int refusal) {
        status = refusal;
        index = -1;
        length = 0;
        if (permits > 0) {
            window.release(permits);
        }
        deliver();
    }

    /** Hands the result to the listener or the caller, which may reuse the write at once. */
    void deliver() {
        if (listener != null) {
            listener.accept(this);
            return;
        }
        final int heldPermits = UnsafeApi.getAndSetInt(this, STATE, DONE);
        final Thread thread = waiter;
        if (heldPermits > 0) {
            window.releaseAbandoned(heldPermits);
        } else if (thread != null && thread != Thread.currentThread()) {
            try {
                LockSupport.unpark(thread);
            } catch (final VirtualMachineError ex) {
                // Waking a virtual thread allocates. Its park has a timeout, and the writes after this one must still be delivered.
            }
        }
    }
}
