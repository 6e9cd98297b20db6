package io.cairn.bench.cli;

import io.cairn.bench.process.Programs;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Evicts files from the OS page cache before a cold-start measurement, and times {@code cat} on them as a baseline. */
final class ColdCache {
    private static final Path DROP = Path.of("/proc/sys/vm/drop_caches");
    private static final int FILES_PER_PROCESS = 64;
    private static final Duration TIMEOUT = Duration.ofMinutes(10);

    /** The outcome of an attempt to evict files from the page cache. */
    enum State {
        /** The entire page cache was dropped through {@code drop_caches}. */
        DROPPED,
        /** Each file was evicted with {@code POSIX_FADV_DONTNEED}. */
        ADVISED,
        /** Eviction failed, so the measurement runs with a warm cache. */
        WARM
    }

    private ColdCache() {
    }

    /** Writes back dirty pages, then drops the entire page cache if permitted, and otherwise evicts only the given files. */
    static State drop(final List<Path> files) {
        if (Programs.succeeds(TIMEOUT, List.of("sync")) && Files.isWritable(DROP)) {
            try {
                Files.writeString(DROP, "1\n");
                return State.DROPPED;
            } catch (final IOException ex) {
                return evictWithFadvise(files);
            }
        }
        return evictWithFadvise(files);
    }

    private static State evictWithFadvise(final List<Path> files) {
        boolean isAdvised = !files.isEmpty();
        for (final Path file : files) {
            isAdvised &= Programs.succeeds(TIMEOUT, List.of("dd", "if=" + file, "iflag=nocache", "count=0", "status=none"));
        }
        return isAdvised ? State.ADVISED : State.WARM;
    }

    /** Returns the time that {@code cat} takes to read the files, in nanoseconds. */
    static long catNs(final List<Path> files) {
        final long startNs = System.nanoTime();
        for (int from = 0; from < files.size(); from += FILES_PER_PROCESS) {
            final List<String> command = new ArrayList<>(List.of("cat"));
            files.subList(from, Math.min(files.size(), from + FILES_PER_PROCESS)).forEach(file -> command.add(file.toString()));
            if (!Programs.succeeds(TIMEOUT, command)) {
                throw new BenchException("cat cannot be run for comparison: is it installed, and are the files readable?");
            }
        }
        return System.nanoTime() - startNs;
    }
}
