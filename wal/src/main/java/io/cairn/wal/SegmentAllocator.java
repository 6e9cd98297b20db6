package io.cairn.wal;

import io.cairn.wal.io.GradualRemoval;
import io.cairn.wal.io.IoBudget;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;
import org.agrona.concurrent.Agent;
import org.agrona.concurrent.ManyToOneConcurrentArrayQueue;
import org.agrona.concurrent.OneToOneConcurrentArrayQueue;

import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Keeps segments ready for the appender, and decides which released ones are recycled or deleted. It may block on the disk, so the engine gives it a
 * thread of its own; tests and {@link WalContext#prepareInline()} drive it by hand. Calls exclude each other.
 */
public final class SegmentAllocator implements Agent {
    static final int RETIRED_CAPACITY = 1024;
    /**
     * Cycles between two looks whether a disk that ran full has room again, and for which appends wait there for whoever reads what could be
     * recycled: a reader that stands still must not have them wait for ever.
     */
    static final int FULL_CYCLES = 256;
    private static final long PARK_BUSY_NS = 5_000_000L;
    private static final long PARK_PINNED_NS = 200_000_000L;
    private static final long PARK_IDLE_NS = 1_000_000_000L;
    /** So many entries end an idle park where pages are touched ahead; a tick now and then does not. */
    private static final int WAKING_ENTRIES = 16;

    private final WalContext context;
    private final StorageIo storageIo;
    private final Path dir;
    private final long clusterId;
    private final CursorRegistry cursors;
    private final LogHealth health;
    private final OneToOneConcurrentArrayQueue<Segment> ready;
    private final ManyToOneConcurrentArrayQueue<Segment> retired = new ManyToOneConcurrentArrayQueue<>(RETIRED_CAPACITY);
    private final Deque<Segment> waiting = new ArrayDeque<>();
    private final Deque<Segment> pool = new ArrayDeque<>();
    private final Deque<Path> leftovers = new ArrayDeque<>();
    private final GradualRemoval removal;
    private final IoBudget budget = new IoBudget();
    private final AppendAlarm alarm = new AppendAlarm();
    private final PreTouch preTouch;
    private final PreparationPace pace;
    private final SegmentFactory factory;
    private final SegmentEviction eviction;
    private LogAppender appender;
    private long parkedAtIndex;
    private boolean diskFull;
    private int fullCycles;
    private int pinnedCycles;
    private boolean closed;
    private volatile boolean isSparingMemory;
    private volatile boolean isTrimming;
    private volatile boolean isTrimmed;
    private volatile boolean exhausted;

    SegmentAllocator(
        final WalContext context, final long clusterId, final LogMetadata metadata, final CursorRegistry cursors, final LogHealth health) {
        this.health = health;
        this.context = context;
        this.clusterId = clusterId;
        this.cursors = cursors;
        storageIo = context.storageIo();
        dir = context.dir();
        removal = new GradualRemoval(storageIo, dir);
        ready = new OneToOneConcurrentArrayQueue<>(Math.max(2, context.segmentsAhead()));
        preTouch = new PreTouch(context, cursors);
        pace = new PreparationPace(context.isPreparingGently(), budget, preTouch, ready, this::hasSpaceToFree);
        factory = new SegmentFactory(context, clusterId, metadata, health, pace, preTouch, () -> diskFull = true);
        eviction = new SegmentEviction(storageIo, cursors);
    }

    synchronized void follow(final LogAppender logAppender) {
        appender = logAppender;
        preTouch.follow(logAppender);
    }

    /** A file from an earlier run that may become a segment again: of full length, and named as one in preparation, since its bytes mean nothing. */
    synchronized void leftover(final Path path) {
        leftovers.add(path);
    }

    @Override
    public synchronized int doWork() {
        if (closed) {
            return 0;
        }
        if (health.isFailed()) {
            throw new WalException(
                WalException.Kind.IO, dir + ": an earlier operation failed; no segment is prepared until the log is opened again");
        }
        int work = collect();
        if (ready.size() < Math.max(1, context.segmentsAhead())) {
            work += prepareOne();
        }
        work += preTouch.doWork();
        work += trimOne();
        work += removal.doWork(System.nanoTime(), budget);
        isTrimmed = isTrimming && retired.isEmpty() && pool.isEmpty() && leftovers.isEmpty() && !removal.isFreeing();
        final boolean isNothingLeft = diskFull && ready.isEmpty() && pool.isEmpty() && retired.isEmpty();
        pinnedCycles = isNothingLeft && !waiting.isEmpty() ? pinnedCycles + 1 : 0;
        exhausted = isNothingLeft && (waiting.isEmpty() || pinnedCycles >= FULL_CYCLES);
        return work;
    }

    /**
     * How long the calling thread may park after a cycle without work. It is unparked when there is new work.
     *
     * @return nanoseconds.
     */
    public synchronized long parkNs() {
        final long index = appender.publishedIndex();
        final boolean isLoaded = preTouch.isEnabled() && index - parkedAtIndex > 1;
        parkedAtIndex = index;
        if (isLoaded || diskFull || ready.size() < Math.max(1, context.segmentsAhead()) || removal.isFreeing()) {
            return PARK_BUSY_NS;
        }
        if (!alarm.set(preTouch.isEnabled() ? index + WAKING_ENTRIES : LogPositions.INDEX_MASK)) {
            return PARK_BUSY_NS;
        }
        return waiting.isEmpty() ? PARK_IDLE_NS : PARK_PINNED_NS;
    }

    /**
     * Whether released segments are deleted instead of kept for reuse. Those that are prepared stay. Any thread.
     *
     * @param value true while little is written, or disk is to be given back.
     */
    public void trim(final boolean value) {
        if (value != isTrimming) {
            isTrimming = value;
            isTrimmed = false;
            alarm.ring();
        }
    }

    /**
     * Where memory is short, the system writes the zeros of a prepared segment to the disk, evicts them and has to read them again. A log whose
     * commits wait for no fsync then takes new files, which read as zeros without that. It still recycles when the disk is full. Any thread.
     *
     * @param value counts until it is set again.
     */
    public void spareMemory(final boolean value) {
        isSparingMemory = value;
    }

    /**
     * Whether {@link #trim} has taken effect. Any thread.
     *
     * @return true once no released segment is kept, except those that a cursor still reads.
     */
    public boolean isTrimmed() {
        return isTrimmed;
    }

    private boolean hasSpaceToFree() {
        return isTrimming || !retired.isEmpty() || removal.isFreeing();
    }

    private int trimOne() {
        if (!isTrimming || ready.size() < Math.max(1, context.segmentsAhead()) || pool.isEmpty() && leftovers.isEmpty()) {
            return 0;
        }
        if (pool.isEmpty()) {
            delete(leftovers.poll());
        } else {
            final Segment segment = pool.poll();
            segment.close();
            delete(segment.path());
        }
        return 1;
    }

    /** The log is about to be closed: the segment in preparation is finished without pauses. Any thread. */
    public void hurry() {
        pace.hurry();
    }

    AppendAlarm alarm() {
        return alarm;
    }

    IoBudget budget() {
        return budget;
    }

    @Override
    public String roleName() {
        return "segment-allocator";
    }

    /**
     * Has the disk run full, with nothing prepared and nothing to recycle, or nothing but what somebody has been reading for a while?
     *
     * @return true if an append that needs another segment cannot go on.
     */
    public boolean isOutOfSpace() {
        return exhausted;
    }

    /**
     * Looks, before any agent runs, whether another segment can be had at all: appends need not wait then to hear that the disk is full.
     *
     * @return false when there is neither a file to recycle nor room for another.
     */
    public synchronized boolean hasRoom() {
        if (ready.isEmpty() && pool.isEmpty() && leftovers.isEmpty() && retired.isEmpty() && waiting.isEmpty() &&
            storageIo.usableSpaceBytes(dir) < context.segmentBytes()) {
            diskFull = true;
            exhausted = true;
        }
        return !exhausted;
    }

    /**
     * How many segments are prepared.
     *
     * @return the number ready to be begun.
     */
    public int readyCount() {
        return ready.size();
    }

    ReadAhead newReadAhead() {
        return new ReadAhead(context, alarm);
    }

    void prepareForRoll() {
        if (ready.isEmpty()) {
            doWork();
        }
    }

    long clusterId() {
        return clusterId;
    }

    /** A segment beside those that wait to be begun, for one that was lost; null where the disk has no room. Syncer, while the Sequencer goes on. */
    synchronized Segment prepareApart() {
        return closed || health.isFailed() ? null : factory.create(true);
    }

    /** The next prepared segment, null if there is none. Sequencer, or the Syncer while the Sequencer rests. */
    Segment take() {
        final Segment segment = ready.poll();
        alarm.ring();
        return segment;
    }

    /** How many more segments can be retired now. */
    int retirable() {
        return RETIRED_CAPACITY - retired.size();
    }

    /**
     * Takes a segment that nobody may pin any more. One without a path is gone from the directory already and is only unmapped.
     */
    void retire(final Segment segment) {
        segment.retire();
        if (!retired.offer(segment)) {
            throw new IllegalStateException("more than " + RETIRED_CAPACITY + " segments wait to be recycled");
        }
        exhausted = false;
        isTrimmed = false;
        alarm.ring();
    }

    private int collect() {
        int work = 0;
        for (Segment segment = retired.poll(); segment != null; segment = retired.poll()) {
            eviction.onRetired(segment);
            waiting.add(segment);
        }
        for (int i = waiting.size(); i > 0; i--) {
            final Segment segment = waiting.poll();
            if (cursors.isPinned(segment)) {
                waiting.add(segment);
                continue;
            }
            work++;
            if (segment.path() == null) {
                segment.close();
            } else if (segment.length() == context.segmentBytes() && pool.size() + ready.size() < context.recycledMax()) {
                pool.add(segment);
            } else {
                segment.close();
                delete(segment.path());
            }
        }
        return work;
    }

    /** A look now and then, on the allocator's thread: with room to spare, so that a disk that is nearly full does not go to and fro. */
    private boolean hasRoomAgain() {
        fullCycles++;
        if (fullCycles < FULL_CYCLES) {
            return false;
        }
        fullCycles = 0;
        try {
            diskFull = storageIo.usableSpaceBytes(dir) < 2L * context.segmentBytes();
        } catch (final StorageException ignore) {
            // Whether there is room is not known: as before.
            return false;
        }
        return !diskFull;
    }

    /** The log cannot go on without a segment: the next one is tried for whatever was found before. */
    synchronized void tryAgain() {
        diskFull = false;
    }

    private void delete(final Path path) {
        try {
            if (context.isPreparingGently() && !closed) {
                removal.delete(path);
            } else {
                storageIo.delete(path);
            }
        } catch (final StorageException failure) {
            health.fail();
            throw new WalException(
                WalException.Kind.IO, failure.getMessage() +
                    "; a compacted segment could not be deleted; it is deleted when the log is reopened", failure);
        }
    }

    private int prepareOne() {
        eviction.evictOld();
        pace.beginSegment();
        final boolean isUntouched = isSparingMemory && factory.canCreateUntouched();
        final Segment created = isUntouched && !diskFull ? factory.create(false) : null;
        final Segment segment;
        if (created != null) {
            segment = created;
        } else if (!pool.isEmpty()) {
            final Segment old = pool.poll();
            segment = factory.recycle(old.file(), old.region(), old.path(), old.isCold() || old.isAnyUnreadable());
        } else if (!leftovers.isEmpty()) {
            segment = factory.reopen(leftovers.poll());
        } else if (!diskFull || hasRoomAgain()) {
            segment = factory.create(!isUntouched);
        } else {
            segment = null;
        }
        if (segment == null) {
            return 0;
        }
        if (!ready.offer(segment)) {
            throw new IllegalStateException("no room for a prepared segment");
        }
        if (factory.recyclesWithoutReading()) {
            eviction.onPrepared(segment);
        }
        return 1;
    }

    /**
     * Unmaps what is prepared, pooled or waiting; these files stay and are found again. What an earlier run left and nobody needed is deleted.
     */
    void close() {
        pace.hurry();
        closeAll();
    }

    private synchronized void closeAll() {
        closed = true;
        try (Closing closing = new Closing()) {
            for (Segment segment = retired.poll(); segment != null; segment = retired.poll()) {
                closing.step(segment::close);
            }
            for (Segment segment = ready.poll(); segment != null; segment = ready.poll()) {
                closing.step(segment::close);
            }
            for (final Segment segment : pool) {
                closing.step(segment::close);
            }
            for (final Segment segment : waiting) {
                closing.step(segment::close);
            }
            for (final Path path : leftovers) {
                closing.step(() -> delete(path));
            }
            removal.close();
            pool.clear();
            waiting.clear();
            leftovers.clear();
        }
    }
}
