package io.cairn.engine.pipeline.link;

import org.agrona.DirectBuffer;
import org.agrona.concurrent.OneToOneConcurrentArrayQueue;

import java.lang.invoke.VarHandle;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * What applied entries did, where the log does not show it: which commands changed nothing, and the {@link io.cairn.fsm.ChangeDetails} of the others.
 * The newest outcomes are in a list of blocks, which {@link OutcomeWriter} moves to files. {@link OutcomeCursor} reads both. An entry that neither
 * covers has an unknown outcome.
 *
 * <p>The Applier appends and takes no lock. The monitor only keeps the Snapshotter from recycling a block or replacing a file under a reader. If the
 * disk falls {@value #BUFFERED_BYTES_MAX} bytes behind, outcomes are dropped and become unknown; the Applier never waits.
 */
public final class Outcomes {
    static final int BUFFERED_BYTES_MAX = 32 << 20;
    private static final int FREE_BLOCKS_MAX = 32;

    private final Position latest;
    private final OneToOneConcurrentArrayQueue<OutcomeBlock> free = new OneToOneConcurrentArrayQueue<>(FREE_BLOCKS_MAX);
    private final AtomicLong bufferedBytes = new AtomicLong(OutcomeBlock.CAPACITY);
    private final Queue<Thread> waiters = new ConcurrentLinkedQueue<>();
    /** Applier. */
    private OutcomeBlock tail;
    /** Guarded by the monitor. */
    private OutcomeBlock head;
    /** Guarded by the monitor. */
    private OutcomeFiles files;

    Outcomes(final long appliedIndex) {
        latest = new Position(appliedIndex);
        tail = new OutcomeBlock(OutcomeBlock.CAPACITY).begin(appliedIndex + 1);
        head = tail;
    }

    /**
     * Applier: a snapshot was installed, so the entries that it skipped have unknown outcomes.
     *
     * @param appliedIndex last entry of the snapshot.
     */
    public void begin(final long appliedIndex) {
        roll(appliedIndex + 1, 0);
        latest.set(appliedIndex);
    }

    /**
     * Applier: the next entry is applied. Called before its command is answered.
     *
     * @param tookEffect    false for a command that changed nothing.
     * @param details       of its effects, from offset 0.
     * @param detailsLength in bytes.
     */
    public void record(final long index, final boolean tookEffect, final DirectBuffer details, final int detailsLength) {
        if (!tookEffect || detailsLength > 0 || tail.isSealed()) {
            final int length = OutcomeBlock.HEADER_LENGTH + detailsLength;
            if (!tail.isSealed() && tail.length + length <= tail.records.capacity() || roll(index, length)) {
                tail.append(index, tookEffect, details, detailsLength);
            }
        }
        latest.set(index);
    }

    /** Seals the last block and starts another one, if there is memory for it. */
    private boolean roll(final long firstIndex, final int length) {
        if (!tail.isSealed()) {
            tail.lastIndex = latest.getPlain();
        }
        if (bufferedBytes.get() >= BUFFERED_BYTES_MAX) {
            return false;
        }
        final OutcomeBlock recycled = length <= OutcomeBlock.CAPACITY ? free.poll() : null;
        final OutcomeBlock block = recycled != null ? recycled : new OutcomeBlock(Math.max(length, OutcomeBlock.CAPACITY));
        bufferedBytes.addAndGet(block.records.capacity());
        tail.next = block.begin(firstIndex);
        tail = block;
        return true;
    }

    /** @return the last entry that was recorded; nobody has had the answer to a later one. Any thread. */
    public long lastIndex() {
        return latest.get();
    }

    /** Applier, after a batch of entries: wakes the threads in {@link #await}. */
    public void signal() {
        // Each side writes, fences and then reads what the other writes, so no wake-up is lost.
        VarHandle.fullFence();
        // Counted first: a thread that is woken may queue up again at once.
        for (int count = waiters.size(); count > 0; count--) {
            LockSupport.unpark(waiters.poll());
        }
    }

    /** Parks until an entry is recorded, the time is up or the thread is unparked. May return early. */
    public void await(final long index, final long timeoutNs) {
        waiters.add(Thread.currentThread());
        VarHandle.fullFence();
        if (latest.get() < index) {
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

    /** Snapshotter: frees the oldest block, which must have a successor. */
    synchronized void recycleOldest() {
        final OutcomeBlock block = head;
        head = block.next;
        bufferedBytes.addAndGet(-block.records.capacity());
        if (block.records.capacity() == OutcomeBlock.CAPACITY) {
            free.offer(block);
        }
    }

    /** Fills a cursor with the records around an entry. @return false if its outcome is unknown. */
    synchronized boolean load(final long index, final OutcomeCursor cursor) {
        // Read first: all records and seals up to this entry are then visible.
        final long recorded = latest.get();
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
