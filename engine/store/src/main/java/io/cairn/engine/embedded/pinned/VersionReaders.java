package io.cairn.engine.embedded.pinned;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.embedded.call.CallDeadline;
import io.cairn.engine.versions.Version;
import io.cairn.engine.versions.WaitLimit;
import io.cairn.fsm.page.DamagedPageException;
import org.agrona.CloseHelper;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/**
 * Lets many threads query one {@link Version}. In this process, each query locks one reader: the version itself, or a copy that is made when all
 * others are busy. Closing takes the same locks, so no page is released during a query. A remote version is thread-safe, and its member orders the
 * queries and the release, so they take no lock. Thread-safe.
 */
final class VersionReaders implements AutoCloseable {
    /** More than the cores, because a reader may be waiting for the disk. */
    private static final int READERS_MAX = Math.max(16, 2 * Runtime.getRuntime().availableProcessors());

    private final Supplier<Version> copies;
    /** Each is guarded by the lock at its position, and is null before its first use and after the close. */
    private final Version[] readers;
    private final ReentrantLock[] locks;
    /** Null unless the version is remote. */
    private final Version remote;
    /** The threads that wait for the remote version. In invoker mode they run callbacks meanwhile, whose queries nobody would send. */
    private final Set<Thread> waitingThreads = ConcurrentHashMap.newKeySet();
    private final long timeoutNs;
    private final Runnable checkOpen;

    /**
     * Takes ownership of a version.
     *
     * @param checkOpen must throw from before {@link #close} is called.
     */
    VersionReaders(final Version version, final long timeoutNs, final Runnable checkOpen) {
        this.timeoutNs = timeoutNs;
        this.checkOpen = checkOpen;
        remote = version.isRemote() ? version : null;
        copies = version.copies();
        readers = new Version[copies == null ? 1 : READERS_MAX];
        readers[0] = version;
        locks = new ReentrantLock[readers.length];
        Arrays.setAll(locks, slot -> new ReentrantLock(true));
    }

    /** Returns an answer whose body belongs to the caller. */
    Version.Answer query(final byte[] query) {
        return remote == null ? queryInTurn(query) : queryRemote(query);
    }

    private Version.Answer queryRemote(final byte[] query) {
        checkOpen.run();
        if (!waitingThreads.add(Thread.currentThread())) {
            throw new IllegalStateException("a callback read a pinned store that its thread is waiting for; give the callback its own pin()");
        }
        try {
            return CallDeadline.within(timeoutNs, () -> WaitLimit.within(this::untilClosed, () -> remote.query(query)));
        } catch (final KeyValueException ex) {
            // A version that was released meanwhile is not lost.
            checkOpen.run();
            throw ex;
        } finally {
            waitingThreads.remove(Thread.currentThread());
        }
    }

    private Version.Answer queryInTurn(final byte[] query) {
        final int slot = lockAny();
        try {
            checkOpen.run();
            if (readers[slot] == null) {
                readers[slot] = copies.get();
            }
            final Version.Answer answer = readers[slot].query(query);
            final byte[] body = new byte[answer.body().capacity()];
            answer.body().getBytes(0, body);
            return new Version.Answer(answer.status(), new UnsafeBuffer(body));
        } catch (final DamagedPageException ex) {
            throw new KeyValueException(ReplyStatus.DAMAGED, ex.getMessage());
        } finally {
            locks[slot].unlock();
        }
    }

    private long untilClosed() {
        checkOpen.run();
        return Long.MAX_VALUE;
    }

    private int lockAny() {
        for (int slot = 0; slot < locks.length; slot++) {
            if (!locks[slot].hasQueuedThreads() && locks[slot].tryLock()) {
                return slot;
            }
        }
        final int slot = ThreadLocalRandom.current().nextInt(locks.length);
        locks[slot].lock();
        return slot;
    }

    /** Ends a remote query, and waits for others. The first reader is closed last, because one of them may be copying it. */
    @Override
    public void close() {
        for (int slot = locks.length - 1; slot >= 0; slot--) {
            locks[slot].lock();
            try {
                CloseHelper.close(readers[slot]);
                readers[slot] = null;
            } finally {
                locks[slot].unlock();
            }
        }
    }
}
