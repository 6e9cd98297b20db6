package io.cairn.engine.versions;

import io.cairn.engine.client.typed.StreamRead;
import io.cairn.engine.versions.RevocableVersion.Reason;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The versions that the streams of one engine, client or read-only store hold, and the choice of those to take away. A stream is <i>idle</i> unless
 * it is {@linkplain StreamRead#isAttended attended}: only then may it have been abandoned, and only idle ones count against the limits.
 *
 * <p>Thread-safe. The monitor is never held during a read or a wait, so the engine's threads can take it.
 */
public final class RevocableVersions implements AutoCloseable {
    /** The most idle streams of one thread or remote client, and of one node. */
    public static final int OWNER_IDLE_MAX = 1_024;
    public static final int NODE_IDLE_MAX = 4_096;

    /** An owner with fewer idle streams than this does not stand out from the others. */
    private static final int CROWD_MIN = 4;
    /** Further reads do not make it likelier that a reader returns. */
    private static final int COUNTED_READS_MAX = 64;

    private final int idleMax;
    /** Each collection is in the order of opening. They and the flag are guarded by the monitor. */
    private final Set<RevocableVersion> attended = new LinkedHashSet<>();
    private final Set<RevocableVersion> idle = new LinkedHashSet<>();
    private final Map<Object, Set<RevocableVersion>> idleByOwner = new HashMap<>();
    private boolean isClosed;
    private volatile boolean isEmpty = true;

    public RevocableVersions(final int idleMax) {
        this.idleMax = idleMax;
    }

    /** Takes ownership of a version. It never refuses one, but may take that of another stream away. */
    public synchronized RevocableVersion add(final Version version, final StreamRead read) {
        final RevocableVersion added = new RevocableVersion(version, read, this::remove);
        if (isClosed) {
            added.take(Reason.CLOSED);
            return added;
        }
        isEmpty = false;
        if (read.isAttended()) {
            attended.add(added);
            return added;
        }
        final Set<RevocableVersion> own = idleByOwner.computeIfAbsent(read.owner(), owner -> new LinkedHashSet<>());
        own.add(added);
        idle.add(added);
        if (own.size() > OWNER_IDLE_MAX || idle.size() > idleMax) {
            thinOut(largestCrowd());
        }
        return added;
    }

    /** A thread or client that abandons streams loses its own first, and so cuts off no reader beside it. */
    private Set<RevocableVersion> largestCrowd() {
        final Set<RevocableVersion> largest = Collections.max(idleByOwner.values(), Comparator.comparingInt(Set::size));
        return largest.size() < CROWD_MIN ? idle : largest;
    }

    /**
     * Takes a sixteenth of the streams. The newer half may not have had the time to be read, and is spared. So is the oldest eighth, because an
     * outer loop has opened its stream before those that its body abandons, and may have read fewer rows than each of them. Of the rest it takes
     * those with the commonest number of reads, because code that abandons many streams tends to stop each at the same row. Then it prefers those
     * that were read least, and among equals the newest.
     */
    private void thinOut(final Set<RevocableVersion> streams) {
        record Candidate(RevocableVersion version, long readCount) {
        }
        final List<Candidate> older = new ArrayList<>();
        final int count = streams.size();
        streams.stream().limit(count / 2).skip(count / 8).forEach(version -> older.add(new Candidate(version, version.read.count())));
        Collections.reverse(older);
        final Map<Long, Integer> frequencies = new HashMap<>();
        older.forEach(candidate -> frequencies.merge(candidate.readCount(), 1, Integer::sum));
        older.sort(Comparator.<Candidate>comparingInt(candidate -> -frequencies.get(candidate.readCount())).thenComparingLong(Candidate::readCount));
        older.subList(0, Math.max(1, count / 16)).forEach(candidate -> take(candidate.version(), Reason.TOO_MANY));
    }

    public boolean isEmpty() {
        return isEmpty;
    }

    /** Returns true if a stream holds a state from before an entry. Only such a one can keep what that entry or an earlier one has replaced. */
    public synchronized boolean holdsBefore(final long index) {
        return oldestBefore(idle, index) != null || oldestBefore(attended, index) != null;
    }

    /** Like {@link #holdsBefore}, for idle streams alone. */
    public synchronized boolean holdsIdleBefore(final long index) {
        return oldestBefore(idle, index) != null;
    }

    private static RevocableVersion oldestBefore(final Set<RevocableVersion> versions, final long index) {
        for (final RevocableVersion version : versions) {
            if (version.index() < index) {
                return version;
            }
        }
        return null;
    }

    /**
     * Takes the idle streams from before an entry that are likeliest to be abandoned: the one that has gone unread longest for each of its reads,
     * and those within a factor of two. It spares those that are still being read. Returns false if it takes none.
     */
    public synchronized boolean takeStalest(final long index) {
        final long nowNs = System.nanoTime();
        RevocableVersion stalest = null;
        for (final RevocableVersion version : idle) {
            if (isAbandonedBefore(version, index, nowNs) && (stalest == null || staleness(version, nowNs) > staleness(stalest, nowNs))) {
                stalest = version;
            }
        }
        if (stalest == null) {
            return false;
        }
        final long stalenessMin = staleness(stalest, nowNs) / 2;
        take(stalest, Reason.NO_ROOM);
        takeIdle(version -> isAbandonedBefore(version, index, nowNs) && staleness(version, nowNs) > stalenessMin, Reason.NO_ROOM);
        return true;
    }

    private static long staleness(final RevocableVersion version, final long nowNs) {
        return Math.max(0, nowNs - version.read.lastNs()) / Math.min(COUNTED_READS_MAX, version.read.count());
    }

    private static boolean isAbandonedBefore(final RevocableVersion version, final long index, final long nowNs) {
        return version.index() < index && version.read.seemsAbandoned(nowNs);
    }

    /** Takes the idle streams from before an entry, except those that are still being read. Returns false if it takes none. */
    public synchronized boolean takeAbandoned(final long index) {
        final long nowNs = System.nanoTime();
        return takeIdle(version -> isAbandonedBefore(version, index, nowNs), Reason.NO_ROOM);
    }

    /** Takes streams from before an entry for a write that would be refused: the idle ones, or else the oldest. Returns false if there is none. */
    public synchronized boolean takeAsLastResort(final long index) {
        if (takeIdle(index, Reason.NO_ROOM)) {
            return true;
        }
        final RevocableVersion oldest = oldestBefore(attended, index);
        if (oldest != null) {
            take(oldest, Reason.NO_ROOM);
        }
        return oldest != null;
    }

    /** Takes all idle streams from before an entry. Returns false if there is none. */
    public synchronized boolean takeIdle(final long index, final Reason reason) {
        return takeIdle(version -> version.index() < index, reason);
    }

    private boolean takeIdle(final Predicate<RevocableVersion> isChosen, final Reason reason) {
        final int countBefore = idle.size();
        for (final Iterator<RevocableVersion> each = idle.iterator(); each.hasNext(); ) {
            final RevocableVersion version = each.next();
            if (isChosen.test(version)) {
                each.remove();
                take(version, reason);
            }
        }
        return idle.size() < countBefore;
    }

    private void take(final RevocableVersion version, final Reason reason) {
        remove(version);
        version.take(reason);
    }

    private synchronized void remove(final RevocableVersion version) {
        if (!attended.remove(version)) {
            idle.remove(version);
            final Set<RevocableVersion> own = idleByOwner.get(version.read.owner());
            if (own != null && own.remove(version) && own.isEmpty()) {
                idleByOwner.remove(version.read.owner());
            }
        }
        isEmpty = attended.isEmpty() && idle.isEmpty();
    }

    /** Releases all versions, and any that is added later. */
    @Override
    public synchronized void close() {
        isClosed = true;
        takeIdle(version -> true, Reason.CLOSED);
        while (!attended.isEmpty()) {
            take(attended.iterator().next(), Reason.CLOSED);
        }
    }
}
