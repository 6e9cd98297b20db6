package io.cairn.engine.sim;

import io.cairn.engine.client.EngineException;
import io.cairn.fsm.page.DamagedPageException;
import io.cairn.snapshot.SnapshotException;
import io.cairn.wal.WalException;
import io.cairn.wal.io.FaultPlan;
import io.cairn.wal.io.SimulatedOperation;
import io.cairn.wal.io.StorageException;

import java.nio.file.Path;
import java.util.EnumSet;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.LongSupplier;

import static io.cairn.wal.io.SimulatedOperation.CREATE;
import static io.cairn.wal.io.SimulatedOperation.DELETE;
import static io.cairn.wal.io.SimulatedOperation.FORCE_DIRECTORY;
import static io.cairn.wal.io.SimulatedOperation.LINK;
import static io.cairn.wal.io.SimulatedOperation.LIST;
import static io.cairn.wal.io.SimulatedOperation.MAKE_DIRECTORY;
import static io.cairn.wal.io.SimulatedOperation.OPEN;
import static io.cairn.wal.io.SimulatedOperation.READ;
import static io.cairn.wal.io.SimulatedOperation.RENAME;

/**
 * Injects transient I/O errors into one member. They end by themselves, leave files intact, and persist across restarts. Only production code sees
 * them; the checkers read the same disk without errors. Single-threaded.
 */
final class TransientErrors implements FaultPlan {
    private static final long DURATION_MAX_NS = 800 * Timeline.MS;

    /** A cause of transient errors, with the file operations that it makes fail. */
    enum Cause {
        NO_DESCRIPTORS(Coverage.Event.NO_DESCRIPTORS, OPEN, CREATE, LIST, FORCE_DIRECTORY),
        PERMISSION_DENIED(Coverage.Event.PERMISSION_DENIED, OPEN, CREATE, MAKE_DIRECTORY, LIST, RENAME, DELETE, LINK),
        UNREADABLE_FILES(Coverage.Event.PERMISSION_DENIED, OPEN),
        IO_ERRORS(Coverage.Event.TRANSIENT_IO_ERROR, OPEN, READ, LIST, RENAME, DELETE),
        READ_ERRORS(Coverage.Event.TRANSIENT_IO_ERROR, READ);

        private final Coverage.Event event;
        private final Set<SimulatedOperation> operations;

        Cause(final Coverage.Event event, final SimulatedOperation first, final SimulatedOperation... others) {
            this.event = event;
            operations = EnumSet.of(first, others);
        }
    }

    /**
     * One period of transient errors.
     *
     * @param path only paths that contain this string are affected.
     * @param oneOf on average, one in this many operations fails.
     * @param untilNs the time at which the period ends.
     */
    record Period(Cause cause, String path, int oneOf, long untilNs) {
        static Period draw(final SplittableRandom random, final long nowNs) {
            final String[] paths = {"/", "/", "/snapshots", "/snapshots/", "/pages.dat", "/wal"};
            final int[] rates = {1, 1, 3, 12};
            return new Period(
                Cause.values()[random.nextInt(Cause.values().length)],
                paths[random.nextInt(paths.length)],
                rates[random.nextInt(rates.length)],
                nowNs + random.nextLong(DURATION_MAX_NS));
        }
    }

    private final LongSupplier clock;
    private final Coverage coverage;
    private Period period;
    private SplittableRandom random;
    private boolean isEnabled;
    private boolean hasHitProcess;
    private boolean hasHitDisk;
    private boolean hasCausedLostPages;

    TransientErrors(final LongSupplier clock, final Coverage coverage) {
        this.clock = clock;
        this.coverage = coverage;
    }

    void begin(final Period next, final SplittableRandom chances) {
        period = next;
        random = chances;
    }

    void end() {
        period = null;
    }

    /** Enables errors while production code runs, and disables them while a checker runs. */
    void setEnabled(final boolean value) {
        isEnabled = value;
    }

    void onProcessStarts() {
        hasHitProcess = false;
    }

    /** Returns true if an error was injected since the member last began to start. */
    boolean hasHitProcess() {
        return hasHitProcess;
    }

    /** Returns true if an error was ever injected for this member. */
    boolean hasHitDisk() {
        return hasHitDisk;
    }

    void onDutyCycle(final boolean hasLostPages) {
        hasCausedLostPages |= hasLostPages && hasHitProcess;
    }

    /** Returns true if the member has ever reported lost pages after an injected error. Its refusals can arrive after it has recovered. */
    boolean hasCausedLostPages() {
        return hasCausedLostPages;
    }

    /** Returns true if injected errors explain this failure: the process hit one, and the root cause is one of Cairn's own exception types. */
    boolean explains(final Throwable failure) {
        Throwable root = failure;
        while (root.getCause() != null) {
            root = root.getCause();
        }
        final boolean isCairnException = root instanceof StorageException || root instanceof WalException || root instanceof SnapshotException ||
            root instanceof EngineException || root instanceof DamagedPageException;
        return hasHitProcess && isCairnException;
    }

    @Override
    public StorageException.Kind decide(final long number, final SimulatedOperation operation, final Path path) {
        if (period == null || !isEnabled) {
            return null;
        }
        final boolean isAffected =
            period.cause().operations.contains(operation) && clock.getAsLong() < period.untilNs() && path.toString().contains(period.path());
        if (!isAffected || random.nextInt(period.oneOf()) != 0) {
            return null;
        }
        hasHitProcess = true;
        hasHitDisk = true;
        coverage.add(period.cause().event);
        return StorageException.Kind.IO;
    }
}
