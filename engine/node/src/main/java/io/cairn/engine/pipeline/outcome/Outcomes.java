package io.cairn.engine.pipeline.outcome;

import io.cairn.engine.pipeline.signal.Position;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.OneToOneConcurrentArrayQueue;

import java.lang.invoke.VarHandle;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * Records the effects of applied entries that the log does not show: which commands changed nothing, and the {@link io.cairn.fsm.ChangeDetails} of
 * the others. The newest outcomes are in a list of blocks, which {@link OutcomeWriter} moves to files. {@link OutcomeCursor} reads both. An entry
 * found in neither has an unknown outcome.
 *
 * <p>The Applier appends without locking and never waits. The monitor only stops the Snapshotter from recycling a block or replacing a file during a
 * read. If {@value #BUFFERED_BYTES_MAX} bytes await the disk, new outcomes are dropped and become unknown. A machine that emits events pauses
 * well before that, while {@link #isBacklogged}.
 */
public final class Outcomes {
    static final int BUFFERED_BYTES_MAX = 32 << 20;
    private static final int BACKLOG_BYTES = 8 << 20;
    /** Enough for a whole backlog, so that a machine that emits at full speed allocates no more blocks. */
    private static final int FREE_BLOCKS_MAX = BACKLOG_BYTES / OutcomeBlock.CAPACITY;

    private final Position recordedIndex;
    private final OneToOneConcurrentArrayQueue<OutcomeBlock> freeBlocks = new OneToOneConcurrentArrayQueue<>(FREE_BLOCKS_MAX);
    private final AtomicLong bufferedBytes = new AtomicLong(OutcomeBlock.CAPACITY);
    private final Queue<Thread> waiters = new ConcurrentLinkedQueue<>();
    /** The block being appended to. Owner: the Applier. */
    private OutcomeBlock tail;
    /** The oldest block in memory; never null. The list leads from here to {@link #tail}. Guarded by the monitor. */
    private OutcomeBlock head;
    /** Null until {@link #attach}. Guarded by the monitor. */
    private OutcomeFiles files;
    /** Set by the Applier at the first event, and never cleared. */
    private volatile boolean hasEvents;

    public Outcomes(final long appliedIndex) {
        recordedIndex = new Position(appliedIndex);
        tail = new OutcomeBlock(OutcomeBlock.CAPACITY).begin(appliedIndex + 1);
        head = tail;
    }

    /** Continues after an installed snapshot that ends at this index. The skipped entries have unknown outcomes. Called by the Applier. */
    public void skipTo(final long appliedIndex) {
        roll(appliedIndex + 1, 0);
        recordedIndex.set(appliedIndex);
    }

    /**
     * Records the outcome of the next entry. The Applier calls this before it replies to the command.
     *
     * @param tookEffect false if the command changed nothing.
     * @param details holds the change details, from offset 0.
     */
    public void record(final long index, final boolean tookEffect, final DirectBuffer details, final int detailsLength) {
        if (!tookEffect || detailsLength > 0 || tail.isSealed()) {
            final int length = OutcomeBlock.HEADER_LENGTH + detailsLength;
            if (!tail.isSealed() && tail.length + length <= tail.records.capacity() || roll(index, length)) {
                tail.append(index, tookEffect, details, detailsLength);
            }
        }
        recordedIndex.set(index);
    }

    /** Closes the last block and starts a new one. Returns false if the memory limit allows no new block. */
    private boolean roll(final long firstIndex, final int length) {
        if (!tail.isSealed()) {
            tail.lastIndex = recordedIndex.getPlain();
        }
        if (bufferedBytes.get() >= BUFFERED_BYTES_MAX) {
            return false;
        }
        final OutcomeBlock recycled = length <= OutcomeBlock.CAPACITY ? freeBlocks.poll() : null;
        final OutcomeBlock block = recycled != null ? recycled : new OutcomeBlock(Math.max(length, OutcomeBlock.CAPACITY));
        bufferedBytes.addAndGet(block.records.capacity());
        tail.next = block.begin(firstIndex);
        tail = block;
        return true;
    }

    /** Notes that the machine emits events, which can be far longer than the log that causes them. Called by the Applier. */
    public void onEvents() {
        if (!hasEvents) {
            hasEvents = true;
        }
    }

    boolean hasEvents() {
        return hasEvents;
    }

    /** Returns true if the machine emits events, and so much awaits the disk that the Applier should pause. */
    public boolean isBacklogged() {
        return hasEvents && bufferedBytes.get() >= BACKLOG_BYTES;
    }

    /** Returns the last recorded index. No client has received a reply for a later entry. Any thread may call this. */
    public long lastIndex() {
        return recordedIndex.get();
    }

    /** Wakes the threads in {@link #await}. The Applier calls this after each batch. */
    public void signal() {
        // This method and await() each write, fence, and then read what the other writes, so no wake-up is lost.
        VarHandle.fullFence();
        // Bound the loop by the initial size, because a woken thread may rejoin the queue at once.
        for (int count = waiters.size(); count > 0; count--) {
            LockSupport.unpark(waiters.poll());
        }
    }

    /** Returns true if a thread is in {@link #await}. */
    public boolean isAwaited() {
        return !waiters.isEmpty();
    }

    /** Parks until the entry is recorded, the timeout expires or the thread is unparked. May return early. */
    public void await(final long index, final long timeoutNs) {
        waiters.add(Thread.currentThread());
        VarHandle.fullFence();
        if (recordedIndex.get() < index) {
            LockSupport.parkNanos(this, timeoutNs);
        }
        waiters.remove(Thread.currentThread());
    }

    synchronized void attach(final OutcomeFiles stored) {
        files = stored;
    }

    synchronized OutcomeBlock oldest() {
        return head;
    }

    /** Frees the oldest block, which must have a successor. Called by the Snapshotter. */
    synchronized void recycleOldest() {
        final OutcomeBlock block = head;
        head = block.next;
        bufferedBytes.addAndGet(-block.records.capacity());
        if (block.records.capacity() == OutcomeBlock.CAPACITY) {
            freeBlocks.offer(block);
        }
    }

    /** Loads the block that covers an entry into the cursor. Returns false if the entry's outcome is unknown. */
    synchronized boolean load(final long index, final OutcomeCursor cursor) {
        // This acquiring read comes first, so that all records and block boundaries up to that index are visible.
        final long recorded = recordedIndex.get();
        for (OutcomeBlock block = head; block != null && block.firstIndex <= index; block = block.next) {
            final long last = Math.min(recorded, block.lastIndex);
            if (index <= last) {
                cursor.copy(block, last);
                return true;
            }
        }
        return files != null && files.load(index, cursor);
    }
}
