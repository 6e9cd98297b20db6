package io.cairn.bench.pause;

import io.cairn.bench.process.Threads;
import io.cairn.bench.report.Latency;
import io.cairn.bench.report.PauseEffect;
import org.HdrHistogram.Histogram;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;

/** The child process of {@link RealPausesTest}. Its threads are busy for 200 ms in every 500, and it prints what the detector finds meanwhile. */
final class WatchedLoad {
    private static final long CYCLE_NS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long BUSY_NS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final long GAP_NS_MIN = TimeUnit.MILLISECONDS.toNanos(15);
    private static final int CYCLES = 4;

    /**
     * The result of one watch.
     *
     * @param kernelShare the growth of the throttled time in {@code cpu.stat}, which is a sum over processors, divided by the elapsed time.
     * @param gapShare the share of the time that the busy threads spent in long gaps between two readings of the clock, summed over them.
     */
    record Finding(double share, double limitCores, double kernelShare, double gapShare) {
        static Finding parse(final String line) {
            final double[] numbers = Arrays.stream(line.split(" ")).mapToDouble(Double::parseDouble).toArray();
            return new Finding(numbers[0], numbers[1], numbers[2], numbers[3]);
        }
    }

    private WatchedLoad() {
    }

    /** Takes the number of threads, the number of watches, and optionally a control group to join. */
    public static void main(final String[] args) throws IOException {
        final Path group = args.length > 2 ? Path.of(args[2]) : null;
        // Loading classes would use up the quota before the detector watches.
        PauseDetector.start().stop();
        if (group != null) {
            throttledNs(group);
            Files.writeString(group.resolve("cgroup.procs"), Long.toString(ProcessHandle.current().pid()));
        }
        for (int i = 0; i < Integer.parseInt(args[1]); i++) {
            watch(Integer.parseInt(args[0]), group);
        }
    }

    private static void watch(final int threads, final Path group) throws IOException {
        final PauseDetector detector = PauseDetector.start();
        final long throttledBeforeNs = throttledNs(group);
        final long startNs = System.nanoTime();
        final AtomicLong gapsNs = new AtomicLong();
        final List<Thread> busy = new ArrayList<>();
        for (int i = 0; i < threads; i++) {
            busy.add(Threads.startDaemon("busy", () -> load(startNs, gapsNs)));
        }
        Threads.sleep(CYCLES * CYCLE_NS);
        busy.forEach(thread -> Threads.join(thread, TimeUnit.MINUTES.toNanos(1)));
        final double elapsedNs = System.nanoTime() - startNs;
        final double kernelShare = (throttledNs(group) - throttledBeforeNs) / elapsedNs;
        final PauseEffect effect = detector.stop().effectOn(Latency.fromHistogram(oneCall()), List.of(), series -> true);
        System.out.println(effect.share() + " " + effect.limitCores() + " " + kernelShare + " " + gapsNs.get() / elapsedNs);
    }

    private static Histogram oneCall() {
        final Histogram histogram = new Histogram(Latency.DIGITS);
        histogram.recordValue(1);
        return histogram;
    }

    private static void load(final long startNs, final AtomicLong gapsNs) {
        for (int cycle = 0; cycle < CYCLES; cycle++) {
            final long cycleStartNs = startNs + cycle * CYCLE_NS;
            Threads.sleep(cycleStartNs - System.nanoTime());
            for (long beforeNs = System.nanoTime(); beforeNs - cycleStartNs < BUSY_NS;) {
                final long gapNs = System.nanoTime() - beforeNs;
                if (gapNs >= GAP_NS_MIN) {
                    gapsNs.addAndGet(gapNs);
                }
                beforeNs += gapNs;
            }
        }
    }

    /** Shares no code with {@link CpuLimit}, which it checks. */
    private static long throttledNs(final Path group) throws IOException {
        if (group == null) {
            return 0;
        }
        return Pattern.compile("throttled_(time|usec) (\\d+)").matcher(Files.readString(group.resolve("cpu.stat"))).results()
            .mapToLong(line -> Long.parseLong(line.group(2)) * ("usec".equals(line.group(1)) ? 1_000 : 1)).sum();
    }
}
