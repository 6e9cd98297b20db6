package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.pipeline.signal.Position;
import io.cairn.wal.io.disk.InterruptedChannels;
import org.agrona.CloseHelper;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.TimeUnit;

/**
 * Measures how long the machine has been suspended, so that a time to live also elapses during a suspend. The monotonic clock stops then, but the
 * system uptime does not. The uptime is read once a second, without allocating. Each Snapshotter has one, and another
 * wakes the sleeping nodes of the process.
 */
public final class SuspendDetector implements AutoCloseable {
    /** Holds the seconds since boot, including time suspended, with two decimal places. */
    public static final Path UPTIME = Path.of("/proc/uptime");

    private static final long INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);
    private static final long SUSPEND_MIN_NS = TimeUnit.SECONDS.toNanos(1);
    private static final int LENGTH_MAX = 64;

    private final ByteBuffer text = ByteBuffer.allocateDirect(LENGTH_MAX);
    private final Position suspendedNs;
    /** Null if the file cannot be read, or after {@link #close}. */
    private FileChannel uptime;
    /** When the uptime is read next. Valid once {@link #isStarted} is true. */
    private long nextReadNs;
    /** Monotonic time minus uptime at the first reading. That difference falls by the length of each suspend. */
    private long clockOffsetNs;
    /** True after the first successful reading. */
    private boolean isStarted;

    /**
     * @param path the uptime file. If it cannot be read, suspends go undetected.
     * @param suspendedNs receives the total nanoseconds spent suspended from now on.
     */
    public SuspendDetector(final Path path, final Position suspendedNs) {
        this.suspendedNs = suspendedNs;
        try {
            uptime = InterruptedChannels.open(path, StandardOpenOption.READ);
        } catch (final IOException ex) {
            uptime = null;
        }
    }

    /** Reads the uptime if a second has passed, and publishes any newly detected suspend time. */
    public void doWork(final long nowNs) {
        if (uptime == null || isStarted && nowNs - nextReadNs < 0) {
            return;
        }
        nextReadNs = nowNs + INTERVAL_NS;
        final long uptimeNs = readUptimeNs();
        if (uptimeNs < 0) {
            close();
        } else if (!isStarted) {
            isStarted = true;
            clockOffsetNs = nowNs - uptimeNs;
        } else if (clockOffsetNs - (nowNs - uptimeNs) - suspendedNs.getPlain() >= SUSPEND_MIN_NS) {
            suspendedNs.set(clockOffsetNs - (nowNs - uptimeNs));
        }
    }

    private long readUptimeNs() {
        try {
            text.clear();
            final int length = uptime.read(text, 0);
            long digits = 0;
            int decimals = -1;
            for (int i = 0; i < length && text.get(i) > ' '; i++) {
                if (text.get(i) == '.') {
                    decimals = 0;
                } else {
                    digits = 10 * digits + text.get(i) - '0';
                    decimals += decimals < 0 ? 0 : 1;
                }
            }
            return decimals == 2 ? TimeUnit.MILLISECONDS.toNanos(10 * digits) : -1;
        } catch (final IOException ex) {
            return -1;
        }
    }

    @Override
    public void close() {
        CloseHelper.quietClose(uptime);
        uptime = null;
    }
}
