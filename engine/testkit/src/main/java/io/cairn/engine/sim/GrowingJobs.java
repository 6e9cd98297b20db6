package io.cairn.engine.sim;

import io.cairn.fsm.LogEntry;
import io.cairn.fsm.Timers;
import io.cairn.fsm.page.BTree;
import io.cairn.fsm.page.Tables;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteOrder;
import java.util.SplittableRandom;

/**
 * A second service of {@link Alarms}, with its own range of timer ids: recurring jobs that store a row for each run. The {@link VolumeFiller} starts
 * them when it begins to fill the volumes, and stops them with its first delete. Single-threaded.
 */
final class GrowingJobs {
    /** The commands, of one byte each. */
    static final byte START = 1;
    static final byte STOP = 2;
    static final long FIRST_ID = 1L << 32;

    private static final String ROWS = "$jobs";
    /** Exists once the jobs are stopped, so that a delayed command cannot start them again. */
    private static final String STOPPED = "$jobs.stopped";
    private static final int JOBS = 8;
    private static final int PERIOD_MS = 3;
    private static final int ROW_BYTES = 400;
    /** More than a volume holds. It limits the state once the operator has enlarged the volumes. */
    private static final int ROWS_MAX = 6_000;

    private final Tables tables;
    private final Timers timers;

    GrowingJobs(final Tables tables, final Timers timers) {
        this.tables = tables;
        this.timers = timers;
    }

    int timerCount() {
        return tables.table(ROWS) == null ? 0 : JOBS;
    }

    void apply(final LogEntry entry) {
        final boolean isStart = entry.buffer().getByte(entry.offset()) == START;
        if (tables.table(STOPPED) != null || isStart && timerCount() > 0) {
            return;
        }
        tables.drop(ROWS);
        tables.create(isStart ? ROWS : STOPPED);
        for (int job = 0; job < JOBS; job++) {
            timers.schedule(FIRST_ID + job, isStart ? entry.timestampMs() : Timers.NONE);
        }
    }

    void onTimer(final LogEntry entry, final long timerId) {
        final BTree rows = tables.table(ROWS);
        if (rows.size() < ROWS_MAX) {
            final UnsafeBuffer row = new UnsafeBuffer(new byte[ROW_BYTES]);
            new SplittableRandom(entry.index() * JOBS + timerId).nextBytes(row.byteArray());
            row.putLong(0, rows.size(), ByteOrder.BIG_ENDIAN);
            rows.put(row, 0, Long.BYTES, row, 0, ROW_BYTES);
        }
        timers.schedule(timerId, entry.timestampMs() + PERIOD_MS);
    }
}
