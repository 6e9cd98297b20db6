package io.cairn.engine;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.node.backup.BackupLock;
import io.cairn.engine.node.backup.BackupOptions;
import io.cairn.engine.node.backup.source.MemberSnapshots;
import io.cairn.engine.node.backup.write.CommittedLog;
import io.cairn.engine.node.backup.write.LogFollower;
import io.cairn.engine.node.events.ApiEvents;
import io.cairn.threads.Threads;
import org.agrona.CloseHelper;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A backup that keeps running; see {@link Backup#follow(CairnClient)}. One thread appends the committed entries twice a second. Another adds a
 * snapshot once the log since the last is as large as the state and at least 16 MiB, or after a gap. It also checks every 5 s that no file was
 * deleted or changed, and repairs the backup if one was. Failures are retried, and {@link #status} reports them. Thread-safe.
 */
public final class BackupFollower implements AutoCloseable {
    static final long SNAPSHOT_BYTES_MIN = 16 << 20;

    private static final long POLL_MS = 500;
    private static final long SNAPSHOT_BACKOFF_MAX_MS = 30_000;
    /** How many members may be lost before the first snapshot is in the backup. */
    private static final int FIRST_ATTEMPTS = 5;

    private final LogFollower follower;
    private final CommittedLog log;
    private final Supplier<Backup.Report> snapshots;
    private final BooleanSupplier isSourceOpen;
    private final BackupOptions options;
    private final BackupLock lock;
    private final Thread logThread = newThread(this::copyLog, "cairn-backup-log");
    private final Thread snapshotThread = newThread(this::copySnapshots, "cairn-backup");
    private final CountDownLatch stopped = new CountDownLatch(1);
    private final CopyOnWriteArrayList<String> warnings = new CopyOnWriteArrayList<>();
    /** The last failure of each thread, or null if its last attempt succeeded. */
    private volatile String logProblem;
    private volatile String snapshotProblem;
    /** Why following ended by itself, or null. */
    private volatile Throwable failure;
    /** Guarded by this object's monitor. */
    private boolean isClosed;

    /**
     * @param snapshots adds a snapshot to the backup.
     * @param lock that of the backup directory, which this object releases.
     */
    BackupFollower(
        final LogFollower follower, final CommittedLog log, final Supplier<Backup.Report> snapshots, final BooleanSupplier isSourceOpen,
        final BackupOptions options, final BackupLock lock) {
        this.options = options;
        this.follower = follower;
        this.log = log;
        this.snapshots = snapshots;
        this.isSourceOpen = isSourceOpen;
        this.lock = lock;
    }

    private Thread newThread(final Runnable task, final String name) {
        final Thread thread = Threads.daemon(task, name);
        thread.setUncaughtExceptionHandler((ended, cause) -> fail(cause));
        return thread;
    }

    /**
     * Copies the first snapshot on the caller's thread, so that a wrong source or target fails at once.
     *
     * @param historyId that of the source, or 0 if it is not known yet.
     */
    BackupFollower start(final long historyId) {
        return start(historyId, Thread::start);
    }

    /** @param starter starts each thread, unless the caller runs {@link #pollLog} and {@link #maintain} in their place. */
    BackupFollower start(final long historyId, final Consumer<Thread> starter) {
        try {
            follower.resume(historyId);
            starter.accept(logThread);
            addFirstSnapshot();
            starter.accept(snapshotThread);
            return this;
        } catch (final RuntimeException | Error ex) {
            failure = ex;
            // The log thread may have ended for the same reason, which stopping would report in other words.
            CloseHelper.quietClose(this::stop);
            throw ex;
        }
    }

    private void addFirstSnapshot() {
        for (int attempt = 1; ; attempt++) {
            try {
                addSnapshot();
                return;
            } catch (final KeyValueException | MemberSnapshots.MemberException ex) {
                final boolean isFailover = !(ex instanceof KeyValueException refusal) || refusal.status() == ReplyStatus.UNAVAILABLE;
                if (!isFailover || attempt == FIRST_ATTEMPTS || awaitStop(POLL_MS)) {
                    throw ex;
                }
            }
        }
    }

    private void addSnapshot() {
        follower.maintenance().addSnapshot(options, () -> snapshots.get().warnings().forEach(this::warn), this::warn);
    }

    private void warn(final String warning) {
        if (warnings.addIfAbsent(warning)) {
            ApiEvents.onBackupProblem(warning);
        }
    }

    private void copyLog() {
        boolean hasMore = true;
        while (!awaitStop(hasMore ? 0 : POLL_MS)) {
            hasMore = pollLog();
        }
    }

    /** One turn of the log thread. Returns true if there is more to copy at once. */
    boolean pollLog() {
        try {
            final boolean hasMore = follower.poll();
            logProblem = null;
            return hasMore;
        } catch (final RuntimeException ex) {
            logProblem = onProblem(ex, logProblem);
            return false;
        }
    }

    private void copySnapshots() {
        for (long pauseMs = POLL_MS; !awaitStop(pauseMs); ) {
            pauseMs = maintain() ? POLL_MS : Math.min(2 * pauseMs, SNAPSHOT_BACKOFF_MAX_MS);
        }
    }

    /** One turn of the snapshot thread. Returns false if it has failed. */
    boolean maintain() {
        try {
            lock.renew();
            follower.maintenance().checkFilesIfDue();
            if (follower.isSnapshotDue()) {
                addSnapshot();
            }
            follower.maintenance().pruneIfDue(options);
            snapshotProblem = null;
            return true;
        } catch (final RuntimeException ex) {
            snapshotProblem = stopped.getCount() == 0 ? null : onProblem(ex, snapshotProblem);
            return false;
        }
    }

    private String onProblem(final RuntimeException problem, final String previous) {
        final String message = Objects.requireNonNullElse(problem.getMessage(), problem.toString());
        if (problem instanceof LogFollower.EndedException) {
            fail(problem);
        } else if (!isSourceOpen.getAsBoolean()) {
            fail(new EngineException("the source of the backup was closed; close the backup first, so that it gets the last writes", problem));
        } else if (previous == null) {
            ApiEvents.onBackupProblem("the backup failed, and is retried: " + message);
        }
        return message;
    }

    private void fail(final Throwable cause) {
        failure = cause;
        stopped.countDown();
        ApiEvents.onBackupProblem("the backup has stopped: " + cause.getMessage());
    }

    private boolean awaitStop(final long timeoutMs) {
        try {
            return stopped.await(timeoutMs, TimeUnit.MILLISECONDS);
        } catch (final InterruptedException byClose) {
            Thread.currentThread().interrupt();
            return true;
        }
    }

    /** Returns how far the backup reaches, and what keeps it from advancing. */
    public Status status() {
        final LogFollower.Progress progress = follower.progress();
        final Throwable cause = failure;
        final String problem = cause != null ? Objects.requireNonNullElse(cause.getMessage(), cause.toString()) :
            Stream.of(follower.maintenance().damage(), logProblem, snapshotProblem).filter(Objects::nonNull).distinct()
                .collect(Collectors.joining("; "));
        return new Status(
            stopped.getCount() > 0, progress.index(), Duration.ofMillis(Math.max(0, follower.nowMs() - progress.currentAtMs())),
            progress.gaps().stream().map(gap -> new Backup.Gap(gap.firstIndex(), gap.lastIndex())).toList(), List.copyOf(warnings), problem);
    }

    /**
     * Copies every write acknowledged before this call, stops, and unlocks the backup. A snapshot in progress is abandoned unless those writes need
     * it. Close this before its source.
     *
     * @throws RuntimeException if the last writes could not be copied, or following had ended by itself. The backup is intact up to
     *     {@link Status#index()}.
     */
    @Override
    public synchronized void close() {
        if (!isClosed) {
            stop();
        }
    }

    private synchronized void stop() {
        isClosed = true;
        final boolean hasEnded = stopped.getCount() == 0;
        stopped.countDown();
        snapshotThread.interrupt();
        // An interrupt would close the file channels.
        boolean isInterrupted = Thread.interrupted();
        try {
            Threads.joinUninterruptibly(snapshotThread);
            Threads.joinUninterruptibly(logThread);
            isInterrupted |= Thread.interrupted();
            if (failure == null) {
                follower.catchUp(this::addSnapshot);
            } else if (hasEnded) {
                throw new EngineException("the backup had stopped: " + failure.getMessage(), failure);
            }
        } finally {
            CloseHelper.quietCloseAll(log, lock);
            Threads.keepInterrupt(isInterrupted);
        }
    }

    /**
     * The state of a following backup.
     *
     * @param isRunning false once it is closed, or has ended because its source was closed or has another history.
     * @param index the last entry that a restore reaches.
     * @param lag the backup has every write that was acknowledged longer ago than this.
     * @param gaps the entries that the source compacted before they could be copied or repaired, since following began.
     * @param warnings one line for each piece of damage found since then.
     * @param problem the damage that is being repaired, or the failure that is being retried or that ended it; empty if there is none.
     */
    public record Status(boolean isRunning, long index, Duration lag, List<Backup.Gap> gaps, List<String> warnings, String problem) {
    }
}
