package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.ring.EntryDescriptor;
import io.cairn.engine.pipeline.ring.IngressDescriptor;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.NodeState;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.fsm.kv.LiveState;
import io.cairn.fsm.page.DamagedPageException;
import io.cairn.fsm.page.LookupBatch;
import io.cairn.fsm.page.PageMemory;
import io.cairn.threads.Threads;
import io.cairn.wal.LogCursor;
import io.cairn.wal.WalException;
import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.CloseHelper;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/**
 * Reads pages ahead of an Applier that is far behind the commit index, as after a crash or on a follower that catches up. If the backlog touches much
 * of a state that fits in the cache, the readers load the whole state in file order. Otherwise they read the log ahead of the Applier, and load the
 * pages of its keys; that needs the key-value machine.
 *
 * <p>Readers only add verified, clean pages to the cache, as any cache miss does. So they cannot change a result, and a crash needs no recovery.
 * They stay at most a thirty-second of the cache ahead, so that their pages are not evicted before they are used.
 *
 * <p>The Snapshotter starts the reader threads, which end once the Applier has caught up. Without background threads it runs their steps itself.
 */
final class ReplayReadAhead implements AutoCloseable {
    /** The backlog at which reading ahead starts. After startup it exceeds what clients normally have in flight. */
    private static final int STARTUP_ENTRIES_MIN = 16;
    private static final int ENTRIES_MIN = 4096;
    /** A reader takes entries until it has this many keys, whose disk reads then overlap. */
    private static final int GROUP_KEYS_MAX = 128;
    private static final int AUTO_THREADS_MAX = 8;
    private static final int CACHE_SHARE_DIVISOR = 32;
    private static final int KEYS_AHEAD_MAX = 64 << 10;
    /** The limit if the state exceeds the cache. A full cache of any size soon evicts a page that was loaded but not used. */
    private static final int KEYS_AHEAD_IN_FULL_CACHE_MAX = 4 << 10;
    /** The Applier prefetches for this many entries itself. */
    private static final int APPLIER_WINDOW = LookupBatch.CAPACITY;
    private static final long PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(1);
    /** A reader ends after this many pauses in a row, in case the Applier is blocked. */
    private static final int PAUSES_MAX = 1000;

    private final NodeSettings settings;
    private final NodeStorage storage;
    private final PipelinePositions positions;
    private final ReplayEstimate replay;
    private final Consumer<Throwable> errors;
    private final long entriesMin;
    private final int groupKeys;
    private final int keysAheadMax;
    /** Owned by the Snapshotter, like {@link #inlineGroup}. */
    private final Thread[] threads;
    private CommandPages inlineGroup;

    /** The last index of each group that was taken recently, as a ring. It and the three fields below are guarded by this object's monitor. */
    private final long[] groupEnds;
    /** The slot of {@link #groupEnds} to fill next. */
    private int nextGroup;
    /** The first entry that no reader has taken or skipped. It never decreases. */
    private long nextIndex;
    /** Opened on demand, and null after {@link #releaseCursor}. */
    private LogCursor cursor;

    /** Set by {@link #close} or by a reader's failure. Cleared only after {@link #suspend}, when no reader runs. */
    private volatile boolean isClosed;
    /** Owned by the Snapshotter, like {@link #isSuspended}. */
    private PrefetchThread prefetch;
    private boolean isSuspended;

    /** @param errors receives an unexpected failure of a reader, after which nothing more is read ahead. */
    ReplayReadAhead(
        final NodeSettings settings, final NodeStorage storage, final PipelinePositions positions, final ReplayEstimate replay,
        final Consumer<Throwable> errors) {
        this.settings = settings;
        this.storage = storage;
        this.positions = positions;
        this.replay = replay;
        this.errors = errors;
        prefetch = new PrefetchThread(settings.threadFactory(), errors);
        entriesMin = Math.max(2, settings.hooks().scaled(ENTRIES_MIN));
        final long cachePages = storage.cache().capacityBytes() / storage.cache().pageSize();
        keysAheadMax = (int)Math.max(2, Math.min(KEYS_AHEAD_MAX, cachePages / CACHE_SHARE_DIVISOR));
        groupKeys = Math.min(GROUP_KEYS_MAX, keysAheadMax / 2);
        groupEnds = new long[keysAheadMax / groupKeys];
        threads = new Thread[threadCount(settings.configuration())];
    }

    private static int threadCount(final EffectiveConfiguration configuration) {
        final boolean isAuto = configuration.setting(ConfigKeys.SNAPSHOT_READ_THREADS).layer() == EffectiveConfiguration.Layer.DEFAULT;
        return isAuto ? Math.min(AUTO_THREADS_MAX, Runtime.getRuntime().availableProcessors()) :
            (int)configuration.integer(ConfigKeys.SNAPSHOT_READ_THREADS);
    }

    /** Starts the readers, and the prefetch of the page files, if they are needed. Runs on the Snapshotter. */
    int doWork() {
        if (isSuspended) {
            isSuspended = false;
            isClosed = false;
            prefetch = new PrefetchThread(settings.threadFactory(), errors);
        }
        if (settings.backgroundThreads() && !settings.shortLived() && replay.isWorthWarming()) {
            prefetch.startIfNeeded(storage.state().tables().arena().memory());
        }
        if (!isNeeded(replay.isStarting() ? Math.min(STARTUP_ENTRIES_MIN, entriesMin) : entriesMin)) {
            return 0;
        }
        if (!settings.backgroundThreads()) {
            inlineGroup = inlineGroup == null ? new CommandPages(keysAheadMax) : inlineGroup;
            final int work = step(inlineGroup);
            releaseCursor();
            return work;
        }
        for (int i = 0; i < threads.length && !isClosed; i++) {
            if (threads[i] == null || !threads[i].isAlive()) {
                startReader(i);
            }
        }
        return 0;
    }

    private boolean isNeeded(final long backlogMin) {
        return !isClosed && positions.committed.get() - positions.applied.get() >= backlogMin && hasPagesToRead(storage.state());
    }

    private boolean hasPagesToRead(final NodeState state) {
        final PageMemory memory = state.tables().arena().memory();
        if (!memory.mayMiss() || memory.isDamaged()) {
            return false;
        }
        return state.views().live() != null || isReadInFileOrder(memory);
    }

    private boolean isReadInFileOrder(final PageMemory memory) {
        return !memory.exceedsCache() && replay.touchesMuchOfState();
    }

    private void startReader(final int number) {
        try {
            final Thread thread = settings.threadFactory().newThread(this::run);
            thread.setName("cairn-read-ahead-" + (number + 1));
            thread.start();
            threads[number] = thread;
        } catch (final RuntimeException | OutOfMemoryError ex) {
            stopAfterFailure(ex);
        }
    }

    private void run() {
        try {
            final CommandPages group = new CommandPages(keysAheadMax);
            for (int pauses = 0; pauses < PAUSES_MAX && isNeeded(STARTUP_ENTRIES_MIN); ) {
                // An interrupt from outside would turn parking into spinning.
                Thread.interrupted();
                if (step(group) > 0) {
                    pauses = 0;
                } else {
                    pauses++;
                    LockSupport.parkNanos(PAUSE_NS);
                }
            }
        } catch (final RuntimeException | OutOfMemoryError ex) {
            stopAfterFailure(ex);
        } finally {
            releaseCursor();
        }
    }

    private void stopAfterFailure(final Throwable cause) {
        isClosed = true;
        if (!(cause instanceof OutOfMemoryError)) {
            errors.accept(cause);
        }
    }

    private int step(final CommandPages group) {
        final NodeState state = storage.state();
        final PageMemory memory = state.tables().arena().memory();
        if (isReadInFileOrder(memory)) {
            return warm(memory);
        }
        final LiveState live = state.views().live();
        if (live == null || !takeEntries(group, memory.exceedsCache())) {
            return 0;
        }
        settings.hooks().onPagesReadAhead(group.load(live));
        return 1;
    }

    private static int warm(final PageMemory memory) {
        try {
            return memory.warm();
        } catch (final DamagedPageException recorded) {
            // The cache has recorded the damage for the Applier.
            return 1;
        }
    }

    /** Adds the keys of the next entries to the group. Returns false if there are none, or if the readers are far enough ahead. */
    private synchronized boolean takeEntries(final CommandPages group, final boolean isCacheFull) {
        final long applied = positions.applied.get();
        final long committed = positions.committed.get();
        // If the Applier has caught up with the readers, they skip ahead, so that both do not read the same pages.
        final long first = nextIndex > applied + APPLIER_WINDOW ? nextIndex :
            Math.max(nextIndex, applied + 1 + Math.min(2 * APPLIER_WINDOW, (committed - applied) / 2));
        final int groupsAhead = isCacheFull ? Math.min(groupEnds.length, KEYS_AHEAD_IN_FULL_CACHE_MAX / groupKeys) : groupEnds.length;
        if (groupEnds[Math.floorMod(nextGroup - groupsAhead, groupEnds.length)] > applied || first > committed) {
            return false;
        }
        final long last = Math.min(committed, first + groupKeys - 1);
        nextIndex = read(first, last, group);
        // A large batch counts as several groups.
        for (int keys = 0; keys == 0 || keys + groupKeys / 2 < group.keyCount(); keys += groupKeys) {
            groupEnds[nextGroup] = nextIndex - 1;
            nextGroup = (nextGroup + 1) % groupEnds.length;
        }
        return true;
    }

    /** Returns the index at which to continue. Entries that cannot be read are skipped, because the Applier reports or awaits them. */
    private long read(final long first, final long last, final CommandPages group) {
        try {
            cursor = cursor == null ? storage.log().newCursor() : cursor;
            if (cursor.nextIndex() == first || cursor.seek(first)) {
                while (cursor.nextIndex() <= last && cursor.next()) {
                    addCommand(group);
                    if (group.keyCount() >= groupKeys) {
                        return cursor.nextIndex();
                    }
                }
            }
        } catch (final WalException unreadable) {
            releaseCursor();
        }
        return last + 1;
    }

    private void addCommand(final CommandPages group) {
        final int skipped = (cursor.flags() & IngressDescriptor.FLAG_SESSION) != 0 ? EntryDescriptor.SESSION_HEADER_LENGTH : 0;
        if (cursor.type() == RecordDescriptor.COMMAND && cursor.payloadLength() >= skipped) {
            group.add(cursor.buffer(), cursor.payloadOffset() + skipped, cursor.payloadLength() - skipped);
        }
    }

    /** Unpins the cursor's segment, which could otherwise not be recycled. */
    private synchronized void releaseCursor() {
        CloseHelper.close(cursor);
        cursor = null;
    }

    /** Stops all reading until the next {@link #doWork}. */
    void suspend() {
        close();
        isSuspended = true;
    }

    /** Stops the readers and waits for them, because the log and the state are closed next. Runs on the Snapshotter. */
    @Override
    public void close() {
        isClosed = true;
        prefetch.close();
        for (final Thread thread : threads) {
            if (thread != null) {
                Threads.joinUninterruptibly(thread);
            }
        }
    }
}
