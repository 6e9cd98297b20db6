package io.cairn.bench.report;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

/**
 * How many of the machine's cores other processes keep busy. It is sampled, because the load average still shows a build that ended a minute ago.
 */
record OtherWork(double busyCores, int cores) {
    private static final Path STAT = Path.of("/proc/stat");
    private static final long SAMPLE_NS = 250_000_000;
    private static final long NS_PER_TICK = 10_000_000;
    private static final double BUSY_SHARE = 0.25;

    /** Blocks for a quarter of a second. Outside Linux it takes the load average instead. */
    static OtherWork sample() {
        try {
            final long ownNs = ownProcessorNs();
            final long startNs = System.nanoTime();
            final List<String> before = Files.readAllLines(STAT);
            while (System.nanoTime() - startNs < SAMPLE_NS) {
                LockSupport.parkNanos(SAMPLE_NS);
            }
            return between(before, Files.readAllLines(STAT), ownProcessorNs() - ownNs, System.nanoTime() - startNs);
        } catch (final IOException notLinux) {
            return new OtherWork(ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage(), Runtime.getRuntime().availableProcessors());
        }
    }

    /** Compares two readings of /proc/stat, between which this process used {@code ownNs} of processor time. */
    static OtherWork between(final List<String> before, final List<String> after, final long ownNs, final long elapsedNs) {
        final long othersNs = (busyTicks(after) - busyTicks(before)) * NS_PER_TICK - ownNs;
        return new OtherWork((double) othersNs / elapsedNs, (int) after.stream().filter(line -> line.matches("cpu\\d.*")).count());
    }

    /** Returns null if the machine is quiet enough to measure. */
    String warning() {
        return busyCores <= BUSY_SHARE * cores ? null : String.format(Locale.ROOT,
            "%s before this run (other processes used %.1f of %d cores): its figures are worth little", MachineFacts.BUSY_WARNING_PREFIX,
            Math.min(busyCores, cores), cores);
    }

    /** Adds the columns user, nice and system of the line for all cores. */
    private static long busyTicks(final List<String> stat) {
        final String[] columns = stat.get(0).split(" +");
        return IntStream.rangeClosed(1, 3).mapToLong(column -> Long.parseLong(columns[column])).sum();
    }

    private static long ownProcessorNs() {
        return ProcessHandle.current().info().totalCpuDuration().orElse(Duration.ZERO).toNanos();
    }
}
