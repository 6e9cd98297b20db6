package io.cairn.wal;

import io.cairn.wal.io.GradualRemoval;
import io.cairn.wal.io.IoBudget;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.layout.SegmentDescriptor;
import org.agrona.concurrent.Agent;
import org.agrona.concurrent.ManyToOneConcurrentArrayQueue;

import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Keeps segments ready for the appender, and decides which released ones are recycled or deleted. It may block on the disk, so the engine gives it a
 * thread of its own; tests and {@link WalContext#prepareInline()} drive it by hand. Calls exclude each other.
 */
public final class SegmentAllocator implements Agent {
    static final int RETIRED_CAPACITY = 1024;
    /**
     * The most cycles between two checks whether a full disk has room again, and those for which appends wait there for a reader of a segment that
     * could be recycled: a reader that stands still must not block them for ever.
     */
    static final int FULL_CYCLES = 256;
    private static final long MEASURE_FULL_MS = 20;
    private static final long MEASURE_MS = 1_000;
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
    /** The appender takes from the head; the allocator takes oversized ones back. */
    private final Queue<Segment> ready = new ConcurrentLinkedQueue<>();
    private final ManyToOneConcurrentArrayQueue<Segment> retired = new ManyToOneConcurrentArrayQueue<>(RETIRED_CAPACITY);
    private final Deque<Segment> waiting = new ArrayDeque<>();
    private final Deque<SpareFile> pool = new ArrayDeque<>();
    private final AtomicLong diskBytes = new AtomicLong();
    private final SegmentSizing sizing;
    private final GradualRemoval removal;
    private final IoBudget budget = new IoBudget();
    private final AppendAlarm alarm = new AppendAlarm();
    private final PreTouch preTouch;
    private final PreparationPace pace;
    private final SegmentFactory factory;
    private LogAppender appender;
    private LongSupplier logBytes = () -> 0;
    private long parkedAtIndex;
    private long nowMs;
    private long measuredMs;
    /** No prepared segment is longer. */
    private int readyLengthMax;
    private boolean diskFull;
    private int fullCycles;
    private int pinnedCycles;
    private int waitingCycles;
    private boolean closed;
    private volatile long reservedBytes;
    private volatile boolean isSparingMemory;
    private volatile boolean isTrimming;
    private volatile boolean isShrinking;
    private volatile int shrinksRequested;
    private volatile int shrinksSeen;
    /** The last segment while it is to be ended early, otherwise null. */
    private volatile Segment oversizedTail;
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
        sizing = new SegmentSizing(context);
        preTouch = new PreTouch(context, cursors);
        pace = new PreparationPace(context.isPreparingGently(), budget, preTouch, ready, this::hasSpaceToFree);
        factory = new SegmentFactory(context, clusterId, metadata, health, pace, diskBytes, () -> diskFull = true);
    }

    /** Called when recovery is over. */
    synchronized void follow(final LogAppender logAppender, final LongSupplier logSizeBytes, final long otherBytes) {
        appender = logAppender;
        logBytes = logSizeBytes;
        preTouch.follow(logAppender);
        diskBytes.set(otherBytes + logSizeBytes.getAsLong());
        ready.forEach(segment -> diskBytes.addAndGet(segment.length()));
        pool.forEach(file -> diskBytes.addAndGet(file.length()));
        sizing.start(context.epochClockMs().getAsLong(), appender.publishedBytes(), appender.touchSegment().length());
    }

    /** A file from an earlier run that may become a segment again. It is named as one in preparation, since its bytes mean nothing. */
    synchronized void leftover(final SpareFile file) {
        pool.add(file);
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
        observe();
        int work = collect();
        if (ready.size() < context.segmentsAhead()) {
            work += prepareOne(false);
        }
        if (ready.size() >= context.segmentsAhead()) {
            work += trimOne();
        }
        work += takeBackOversized();
        work += preTouch.doWork();
        if (isShrinking && context.acknowledgesUnforced()) {
            // A compaction waits for the removal, and no commit waits for the disk.
            removal.hurry();
        }
        work += removal.doWork(System.nanoTime(), budget);
        oversizedTail = findOversizedTail();
        waitingCycles = isShrinking && !waiting.isEmpty() ? Math.min(FULL_CYCLES, waitingCycles + 1) : 0;
        isTrimmed = isGivingBack() && oversizedTail == null && !appender.isSealDue() && retired.isEmpty() && pool.isEmpty() &&
            !sizing.isOversized(readyLengthMax) && !removal.isFreeing() && !isWaitingForReaders();
        final boolean isNothingLeft = diskFull && ready.isEmpty() && pool.isEmpty() && retired.isEmpty();
        pinnedCycles = isNothingLeft && !waiting.isEmpty() ? pinnedCycles + 1 : 0;
        exhausted = isNothingLeft && (waiting.isEmpty() || pinnedCycles >= FULL_CYCLES);
        return work;
    }

    private void observe() {
        nowMs = context.epochClockMs().getAsLong();
        sizing.update(nowMs, appender == null ? 0 : appender.publishedBytes(), reservedBytes, isGivingBack());
        final int requested = shrinksRequested;
        if (requested != shrinksSeen) {
            sizing.forgetLoad();
            measure();
            isTrimmed = false;
            shrinksSeen = requested;
        }
        if (!diskFull && Math.abs(nowMs - measuredMs) >= MEASURE_MS) {
            measure();
        }
    }

    private boolean isGivingBack() {
        return isTrimming || isShrinking;
    }

    private boolean isWaitingForReaders() {
        return waitingCycles > 0 && waitingCycles < FULL_CYCLES;
    }

    /**
     * The unused part of a segment that ends early is lost until the segment is released, so the volume must have as much room. An empty one stays:
     * its successor would have the same base.
     */
    private Segment findOversizedTail() {
        final Segment tail = appender.touchSegment();
        final Segment next = ready.peek();
        final boolean isDue = isGivingBack() && sizing.exceedsLoad(tail.length()) && next != null && !sizing.isOversized(next.length()) &&
            tail.publishedEnd() > SegmentDescriptor.RECORDS_OFFSET && sizing.roomBytes() >= tail.limit() - tail.publishedEnd();
        return isDue ? tail : null;
    }

    /** Any thread. */
    Segment oversizedTail() {
        return oversizedTail;
    }

    private void measure() {
        measuredMs = nowMs;
        sizing.measure(logBytes.getAsLong());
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
        if (isLoaded || diskFull || ready.size() < context.segmentsAhead() || removal.isFreeing() || isShrinking && !isTrimmed) {
            return PARK_BUSY_NS;
        }
        if (!alarm.set(preTouch.isEnabled() ? index + WAKING_ENTRIES : LogPositions.INDEX_MASK)) {
            return PARK_BUSY_NS;
        }
        return waiting.isEmpty() ? PARK_IDLE_NS : PARK_PINNED_NS;
    }

    /**
     * Keeps room for other files on the log's volume: no segment is created that would leave less usable space. Segments get shorter as the room
     * runs out, and are still recycled. A log that cannot go on without a segment, after a reset or for a repair, takes one regardless. Any thread.
     *
     * @param bytes counts until it is set again; 0 at first.
     */
    public void leaveFree(final long bytes) {
        reservedBytes = Math.max(0, bytes);
    }

    /**
     * Whether released segments are deleted instead of kept for reuse, and prepared ones are no longer than the present load needs. Any thread.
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

    /** The last value given to {@link #trim}. Any thread. */
    public boolean isTrimming() {
        return isTrimming;
    }

    /**
     * As {@link #trim}, and the load so far is forgotten, so that the log shrinks at once. One thread at a time.
     *
     * @param value true for the time of a compaction.
     */
    public void shrink(final boolean value) {
        if (value != isShrinking) {
            isShrinking = value;
            shrinksRequested += value ? 1 : 0;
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
     * Whether {@link #trim} or {@link #shrink} has taken effect. Any thread.
     *
     * @return true once no released segment is kept, except those that a cursor still reads, and an oversized last segment is sealed.
     */
    public boolean isTrimmed() {
        return shrinksSeen == shrinksRequested && retired.isEmpty() && isTrimmed;
    }

    private boolean hasSpaceToFree() {
        return isGivingBack() || !retired.isEmpty() || removal.isFreeing();
    }

    /** Deletes a spare file that is not going to be recycled. */
    private int trimOne() {
        for (int i = pool.size(); i > 0; i--) {
            final SpareFile file = pool.poll();
            if (isGivingBack() || !isWorthKeeping(file.length())) {
                delete(file);
                return 1;
            }
            pool.add(file);
        }
        return 0;
    }

    private boolean isWorthKeeping(final int length) {
        return sizing.isWorthKeeping(length, factory.canCreateUntouched());
    }

    /** Replaces one prepared segment by a shorter one. Until then it is in the pool, so a full disk cannot leave the log without it. */
    private int takeBackOversized() {
        if (!sizing.isOversized(readyLengthMax)) {
            return 0;
        }
        readyLengthMax = 0;
        Segment longest = null;
        for (final Segment segment : ready) {
            if (segment.length() > readyLengthMax) {
                readyLengthMax = segment.length();
                longest = segment;
            }
        }
        if (!sizing.isOversized(readyLengthMax) || !ready.remove(longest)) {
            return 1;
        }
        pool.add(SpareFile.of(longest));
        return 1 + prepareOne(false);
    }

    /** All files in the log's directory. Any thread. */
    long diskBytes() {
        return diskBytes.get();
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
        if (ready.isEmpty() && pool.isEmpty() && retired.isEmpty() && waiting.isEmpty() &&
            storageIo.usableSpaceBytes(dir) < context.segmentBytesMin()) {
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

    /** Replaces a lost segment, as long as the room allows; null where the disk has no room. Syncer, while the Sequencer goes on. */
    synchronized Segment prepareApart() {
        if (closed || health.isFailed()) {
            return null;
        }
        measure();
        return create(sizing.lengthForRoom(), true, true);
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
        if (!retired.isEmpty()) {
            isTrimmed = false;
        }
        for (Segment segment = retired.poll(); segment != null; segment = retired.poll()) {
            waitingCycles = 0;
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
                diskBytes.addAndGet(-segment.length());
            } else if (segment.length() >= context.segmentBytesMin() && pool.size() + ready.size() < context.recycledMax()) {
                pool.add(SpareFile.of(segment));
            } else {
                delete(SpareFile.of(segment));
            }
        }
        return work;
    }

    /** Asks the file system only now and then, and wants room for two segments, so that a disk that is nearly full does not go to and fro. */
    private boolean hasRoomAgain() {
        fullCycles++;
        if (fullCycles < FULL_CYCLES && Math.abs(nowMs - measuredMs) < MEASURE_FULL_MS) {
            return false;
        }
        fullCycles = 0;
        measure();
        diskFull = sizing.usableBytes() < 2L * context.segmentBytesMin() || !sizing.mayCreate(context.segmentBytesMin());
        return !diskFull;
    }

    /** As {@link #take}, for a log that cannot go on without a segment: prepares one whatever was found or reserved before. */
    synchronized Segment takeOrPrepare() {
        Segment segment = take();
        diskFull = false;
        for (int i = 0; segment == null && i < 3; i++) {
            observe();
            collect();
            diskFull = false;
            prepareOne(true);
            segment = take();
        }
        return segment;
    }

    private void delete(final SpareFile file) {
        final Path path = file.path();
        file.close();
        diskBytes.addAndGet(-file.length());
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

    private int prepareOne(final boolean ignoresReservation) {
        final boolean mayCreate = !diskFull || hasRoomAgain();
        if (!mayCreate && pool.isEmpty()) {
            return 0;
        }
        measure();
        final int length = sizing.nextLength();
        final boolean isUntouched = factory.canCreateUntouched() && (isSparingMemory || !sizing.isFast());
        SpareFile spare = isUntouched ? null : pollSuitable();
        Segment segment = spare == null && mayCreate ? create(length, !isUntouched, ignoresReservation) : null;
        if (segment == null && spare == null) {
            spare = pool.poll();
        }
        if (spare != null) {
            segment = factory.recycle(spare, sizing.isOversized(spare.length()) ? length : spare.length());
        }
        if (segment == null) {
            return 0;
        }
        exhausted = false;
        readyLengthMax = Math.max(readyLengthMax, segment.length());
        ready.add(segment);
        return 1;
    }

    private SpareFile pollSuitable() {
        for (int i = pool.size(); i > 0; i--) {
            final SpareFile file = pool.poll();
            if (sizing.suits(file.length())) {
                return file;
            }
            pool.add(file);
        }
        return null;
    }

    /** A quota can refuse what the volume has room for, so the minimum is tried too. */
    private Segment create(final int length, final boolean isTouched, final boolean ignoresReservation) {
        if (!ignoresReservation && !sizing.mayCreate(length)) {
            diskFull = true;
            return null;
        }
        final Segment segment = factory.create(length, isTouched);
        if (segment != null || length == context.segmentBytesMin()) {
            return segment;
        }
        diskFull = false;
        return factory.create(context.segmentBytesMin(), isTouched);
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
            for (final SpareFile file : pool) {
                closing.step(file.segment() == null ? () -> delete(file) : file::close);
            }
            for (final Segment segment : waiting) {
                closing.step(segment::close);
            }
            removal.close();
            pool.clear();
            waiting.clear();
        }
    }
}
