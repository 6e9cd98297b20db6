package io.cairn.engine.status;

import io.cairn.wal.platform.ProcessStat;

import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;

/**
 * Identifies a process by its id and start time, because ids alone are reused.
 *
 * @param pid the process id.
 * @param startMs the start time in milliseconds since the epoch; 0 if unknown. It is derived from the boot time, so it shifts if the wall clock is
 *     set.
 * @param startTicks the start time in kernel ticks since boot, which clock changes do not affect; 0 if unknown.
 * @hidden
 */
public record ProcessIdentity(long pid, long startMs, long startTicks) {
    private static final ProcessIdentity CURRENT = of(ProcessHandle.current());

    /** Returns the identity of the current process. */
    public static ProcessIdentity current() {
        return CURRENT;
    }

    private static ProcessIdentity of(final ProcessHandle handle) {
        return new ProcessIdentity(handle.pid(), handle.info().startInstant().map(Instant::toEpochMilli).orElse(0L), startTicks(handle.pid()));
    }

    private static long startTicks(final long pid) {
        final ProcessStat stat = ProcessStat.read(Path.of("/proc/" + pid));
        return stat == null ? 0 : stat.startTicks();
    }

    /** Returns true if a process with this id and start time is running and visible to the current process. */
    public boolean isAlive() {
        final Optional<ProcessHandle> handle = ProcessHandle.of(pid).filter(ProcessHandle::isAlive);
        if (handle.isEmpty()) {
            return false;
        }
        final ProcessIdentity found = of(handle.get());
        return startTicks != 0 && found.startTicks != 0 ? startTicks == found.startTicks : startMs == 0 || startMs == found.startMs;
    }
}
