package io.cairn.engine.embedded.pinned;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.embedded.call.CallDeadline;
import io.cairn.engine.versions.Version;
import io.cairn.engine.versions.WaitLimit;
import io.cairn.fsm.page.DamagedPageException;
import org.agrona.CloseHelper;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.Arrays;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/**
 * Lets many threads query one {@link Version}. Each query locks one reader: the version itself, or a copy that is made when all others are busy. A
 * remote version has no copies, so its queries take turns, each within the client's timeout. Closing takes the same locks, so no page is released
 * during a query. Thread-safe.
 */
final class VersionReaders implements AutoCloseable {
    /** More than the cores, because a reader may be waiting for the disk. */
    private static final int READERS_MAX = Math.max(16, 2 * Runtime.getRuntime().availableProcessors());

    private final Supplier<Version> copies;
    /** Each is guarded by the lock at its position, and is null before its first use and after the close. */
    private final Version[] readers;
    private final ReentrantLock[] locks;
    private final boolean isRemote;
    private final long timeoutNs;
    private volatile boolean isClosed;

    /** Takes ownership of a version. */
    VersionReaders(final Version version, final long timeoutNs) {
        this.timeoutNs = timeoutNs;
        isRemote = version.isRemote();
        copies = version.copies();
        readers = new Version[copies == null ? 1 : READERS_MAX];
        readers[0] = version;
        locks = new ReentrantLock[readers.length];
        Arrays.setAll(locks, slot -> new ReentrantLock(true));
    }

    /** Returns an answer whose body belongs to the caller. */
    Version.Answer query(final byte[] query) {
        if (!isRemote) {
            return queryInTurn(query);
        }
        return CallDeadline.within(timeoutNs, () -> WaitLimit.within(this::untilClosed, () -> queryInTurn(query)));
    }

    private Version.Answer queryInTurn(final byte[] query) {
        final int slot = lockAny();
        try {
            checkOpen();
            if (locks[slot].getHoldCount() > 1) {
                throw new IllegalStateException("a callback read a pinned store that its thread is waiting for; give the callback its own pin()");
            }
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
        checkOpen();
        return Long.MAX_VALUE;
    }

    private int lockAny() {
        for (int slot = 0; slot < locks.length; slot++) {
            if (!locks[slot].hasQueuedThreads() && locks[slot].tryLock()) {
                return slot;
            }
        }
        final int slot = ThreadLocalRandom.current().nextInt(locks.length);
        if (isRemote) {
            lockInterruptibly(locks[slot]);
        } else {
            locks[slot].lock();
        }
        return slot;
    }

    /** It needs no timeout: the lock is fair, and the queries ahead have earlier deadlines. */
    private static void lockInterruptibly(final ReentrantLock lock) {
        try {
            lock.lockInterruptibly();
        } catch (final InterruptedException ex) {
            Thread.currentThread().interrupt();
            throw new EngineException("the thread was interrupted while it waited for a member");
        }
    }

    void checkOpen() {
        if (isClosed) {
            throw new KeyValueException(ReplyStatus.CLOSED, "the pinned version is released, because it or its store was closed; pin another");
        }
    }

    boolean isClosed() {
        return isClosed;
    }

    /** Ends a remote query, and waits for others. The first reader is closed last, because one of them may be copying it. */
    @Override
    public void close() {
        isClosed = true;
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
