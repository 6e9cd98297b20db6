package io.cairn.engine.lease;

import io.cairn.engine.lease.port.Scheduler;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * The locks of one lease that were acquired and not closed. One timer makes each of them read its key twice a second, so a lock that is held briefly
 * costs no request. A watch would not do, because it is also silent when its member is cut off. Thread-safe.
 */
final class HeldLocks {
    private static final long CHECK_NS = TimeUnit.MILLISECONDS.toNanos(500);

    private final Scheduler scheduler;
    /** The fields below are guarded by this object's monitor. A broken lock is one whose key was deleted while its lease was alive. */
    private final Set<FencedLock> held = new LinkedHashSet<>();
    private final Set<FencedLock> broken = new LinkedHashSet<>();
    private boolean isCheckScheduled;

    HeldLocks(final Scheduler scheduler) {
        this.scheduler = scheduler;
    }

    /** Returns true if the lock replaces a broken one of the same name. */
    synchronized boolean add(final FencedLock lock) {
        held.add(lock);
        scheduleCheck();
        return broken.removeIf(old -> old.name().equals(lock.name()));
    }

    /** Returns true if the lock was broken. */
    synchronized boolean remove(final FencedLock lock) {
        held.remove(lock);
        return broken.remove(lock);
    }

    synchronized void onBroken(final FencedLock lock) {
        final boolean isReplaced = held.stream().anyMatch(other -> other.token() > lock.token() && other.name().equals(lock.name()));
        if (held.remove(lock) && !isReplaced) {
            broken.add(lock);
        }
    }

    synchronized boolean isAnyBroken() {
        return !broken.isEmpty();
    }

    synchronized List<FencedLock> all() {
        return List.copyOf(held);
    }

    private void check() {
        all().forEach(FencedLock::check);
        synchronized (this) {
            isCheckScheduled = false;
            if (held.stream().anyMatch(lock -> !lock.lease().isLost())) {
                scheduleCheck();
            }
        }
    }

    private void scheduleCheck() {
        if (!isCheckScheduled) {
            isCheckScheduled = true;
            scheduler.send(this::check, CHECK_NS);
        }
    }
}
