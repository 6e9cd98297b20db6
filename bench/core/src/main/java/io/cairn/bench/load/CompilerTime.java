package io.cairn.bench.load;

import io.cairn.wal.platform.ProcessStat;

import java.io.File;
import java.lang.management.CompilationMXBean;
import java.lang.management.ManagementFactory;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Measures the time that JIT compilers have taken, in this JVM and in the JVMs that it started. Those are read from {@code /proc}, so they count only
 * on Linux. Only differences between readings have a meaning. Not thread-safe.
 */
public final class CompilerTime {
    /** The unit of the times in {@code /proc}, which is the same for all kernel configurations. */
    private static final long TICK_NS = TimeUnit.MILLISECONDS.toNanos(10);

    /** Keeps the last reading of threads that have ended, so that the total never falls. */
    private final Map<String, Long> ticksByThread = new HashMap<>();

    /** Returns the time of this JVM's compilers. It is cheap enough to call while a load is being recorded. */
    public static long ownNs() {
        final CompilationMXBean compiler = ManagementFactory.getCompilationMXBean();
        return compiler == null || !compiler.isCompilationTimeMonitoringSupported() ? 0 :
            TimeUnit.MILLISECONDS.toNanos(compiler.getTotalCompilationTime());
    }

    /** Returns the time of the compilers of child processes. This reads many files. */
    public long childrenNs() {
        ProcessHandle.current().descendants().forEach(child -> {
            final File[] threads = new File("/proc/" + child.pid() + "/task").listFiles();
            Stream.ofNullable(threads).flatMap(Stream::of).forEach(this::read);
        });
        return TICK_NS * ticksByThread.values().stream().mapToLong(Long::longValue).sum();
    }

    long totalNs() {
        return childrenNs() + ownNs();
    }

    private void read(final File thread) {
        final ProcessStat stat = ProcessStat.read(thread.toPath());
        if (stat != null && stat.name().contains(" CompilerThre")) {
            ticksByThread.put(thread.getPath(), stat.processorTicks());
        }
    }
}
