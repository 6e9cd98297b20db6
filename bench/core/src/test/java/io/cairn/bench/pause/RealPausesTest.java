package io.cairn.bench.pause;

import io.cairn.bench.pause.WatchedLoad.Finding;
import io.cairn.bench.process.Programs;
import io.cairn.bench.process.Threads;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.abort;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/** Lets the kernel pause a child process, by a control group or by signals, and checks what the detector in that process finds. */
@Tag("full")
final class RealPausesTest {
    private static final long PERIOD_US = 100_000;
    private static final long PERIOD_NS = TimeUnit.MICROSECONDS.toNanos(PERIOD_US);
    private static final long STOP_NS = TimeUnit.MILLISECONDS.toNanos(30);

    @TempDir
    private Path directory;

    private Path group;
    private Process child;

    @AfterEach
    void removeChildAndGroup() throws IOException {
        if (child != null) {
            child.destroyForcibly().onExit().join();
        }
        if (group != null) {
            Files.delete(group);
        }
    }

    /**
     * With busy threads on every processor, the process is paused for the kernel's sum divided by the processors. If those were throttled unevenly,
     * the longer time counts, which the threads' own clocks confirm.
     */
    @ParameterizedTest
    @CsvSource({"1, 1", "1, 8", "2, 8"})
    void shouldReportTheShareOfCpuStatUnderHalfACore(final int processors, final int threads) throws IOException {
        final Finding finding = runLimited(0.5, processors, threads);

        final double meanShare = finding.kernelShare() / processors;
        final double longestShare = Math.min(finding.kernelShare(), Math.max(meanShare, finding.gapShare() / threads));
        assumeTrue(meanShare > 0.05, "the machine is too busy for the load to exceed its limit");
        assertEquals(0.5, finding.limitCores(), finding.toString());
        assertTrue(finding.share() >= 0.8 * meanShare, finding.toString());
        assertTrue(finding.share() <= 1.2 * longestShare, finding.toString());
    }

    /** The kernel's sum may or may not include the processor of the sleeping thread, so the busy thread's own clock is the measure. */
    @Test
    void shouldReportForHowLongOneThreadWasStoppedOnTwoProcessors() throws IOException {
        final Finding finding = runLimited(0.5, 2, 1);

        assumeTrue(finding.kernelShare() > 0.05, "the machine is too busy for the load to exceed its limit");
        assumeTrue(finding.gapShare() < 1.1 * finding.kernelShare(), "something else has stopped the thread too");
        assertEquals(0.5, finding.limitCores(), finding.toString());
        assertTrue(finding.share() <= 1.2 * finding.kernelShare(), finding.toString());
        assertTrue(finding.share() >= 0.8 * Math.min(finding.gapShare(), finding.kernelShare()), finding.toString());
    }

    @Test
    void shouldNotBlameALimitThatIsNeverReached() throws IOException {
        final Finding finding = runLimited(2, 1, 8);

        assertEquals(0, finding.kernelShare());
        assertEquals(0, finding.limitCores());
    }

    /** A loaded machine sends the signals out of step, so the child may need several watches. The host's own pauses may add to the share. */
    @Test
    void shouldFindPeriodicPausesFromOutside() throws IOException {
        assumeTrue(Files.exists(Path.of("/proc/thread-self/schedstat")), "needs Linux's scheduler statistics");
        start(List.of(), "0", "15");
        final Process shell = new ProcessBuilder("sh").start();
        try (PrintStream signals = new PrintStream(shell.getOutputStream(), true)) {
            final long startNs = System.nanoTime();
            for (int period = 1; period < 1_200 && child.isAlive() && !hasFoundStops(); period++) {
                Threads.sleep(startNs + period * PERIOD_NS - STOP_NS - System.nanoTime());
                signals.println("kill -STOP " + child.pid());
                Threads.sleep(startNs + period * PERIOD_NS - System.nanoTime());
                signals.println("kill -CONT " + child.pid());
            }
        } finally {
            Programs.await(shell, Duration.ofMinutes(1));
        }

        assertTrue(hasFoundStops(), findings().toString());
    }

    private boolean hasFoundStops() throws IOException {
        return findings().stream().anyMatch(finding -> finding.limitCores() == 0 && finding.share() > 0.5 * STOP_NS / PERIOD_NS);
    }

    private Finding runLimited(final double cores, final int processors, final int threads) throws IOException {
        assumeTrue(Programs.succeeds(Duration.ofMinutes(1), List.of("taskset", "--version")), "needs Linux and its program taskset");
        assumeTrue(CpuLimit.findAll(Path.of("/")).isEmpty(), "the test itself has a CPU limit");
        createGroup(Math.round(cores * PERIOD_US));
        start(List.of("taskset", "-c", firstProcessors(processors)), Integer.toString(threads), "1", group.toString());
        assertEquals(0, Programs.await(child, Duration.ofMinutes(2)), Files.readString(directory.resolve("err")));
        return findings().get(0);
    }

    /** The group gets the highest weight, so that its limit holds it back, and other tests do not. */
    private void createGroup(final long quotaUs) throws IOException {
        final List<String[]> lines = Files.readAllLines(Path.of("/proc/self/cgroup")).stream().map(line -> line.split(":", 3)).toList();
        final String[] version1 = lines.stream().filter(fields -> List.of(fields[1].split(",")).contains("cpu")).findFirst().orElse(null);
        final Path own = Path.of("/sys/fs/cgroup" + (version1 == null ? lines.get(lines.size() - 1)[2] : "/cpu" + version1[2]));
        try {
            group = Files.createDirectory(own.resolve("cairn-test-" + ProcessHandle.current().pid()));
            if (version1 == null) {
                Files.writeString(group.resolve("cpu.max"), quotaUs + " " + PERIOD_US);
                Files.writeString(group.resolve("cpu.weight"), "10000");
            } else {
                Files.writeString(group.resolve("cpu.cfs_quota_us"), Long.toString(quotaUs));
                Files.writeString(group.resolve("cpu.shares"), "262144");
            }
        } catch (final IOException ex) {
            abort("no control group with a CPU limit can be made here: " + ex);
        }
    }

    private static String firstProcessors(final int count) throws IOException {
        final String allowed = Files.readAllLines(Path.of("/proc/self/status")).stream().filter(line -> line.startsWith("Cpus_allowed_list:"))
            .findFirst().orElseThrow().split("\\s+")[1];
        final int[] first = Arrays.stream(allowed.split(",")).map(range -> range.split("-"))
            .flatMapToInt(ends -> IntStream.rangeClosed(Integer.parseInt(ends[0]), Integer.parseInt(ends[ends.length - 1]))).limit(count).toArray();
        assumeTrue(first.length == count, "needs " + count + " processors");
        return Arrays.stream(first).mapToObj(Integer::toString).collect(Collectors.joining(","));
    }

    private void start(final List<String> prefix, final String... arguments) throws IOException {
        final List<String> command = new ArrayList<>(prefix);
        command.addAll(List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-Xmx64m", "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1", "-cp", System.getProperty("java.class.path"), WatchedLoad.class.getName()));
        command.addAll(List.of(arguments));
        child = new ProcessBuilder(command).redirectOutput(directory.resolve("out").toFile()).redirectError(directory.resolve("err").toFile())
            .start();
    }

    /** Leaves out a line that is still being written. */
    private List<Finding> findings() throws IOException {
        final String text = Files.readString(directory.resolve("out"));
        return text.substring(0, text.lastIndexOf('\n') + 1).lines().map(Finding::parse).toList();
    }
}
