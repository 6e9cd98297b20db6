package io.cairn.bench.report;

import com.sun.management.OperatingSystemMXBean;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Stream;

/** Describes the machine on which a benchmark ran, so that readers can interpret the results. Omits anything that identifies a user or host. */
public final class MachineFacts {
    /** The start of the finding that fsyncs were not real. */
    public static final String IN_MEMORY = "the data directory is in memory";
    /** The start of the finding that other work competed with the benchmark. */
    static final String BUSY_WARNING_PREFIX = "the machine was busy";

    private static final double LOAD_AVERAGE_BEFORE = loadAverage();
    private static OtherWork workBefore;

    private MachineFacts() {
    }

    /**
     * Collects facts about the hardware, operating system, JVM and system load.
     *
     * @param directory the data directory whose file system type is reported, or null.
     */
    public static Map<String, Object> collect(final Path directory) {
        final Map<String, Object> facts = new LinkedHashMap<>();
        final OperatingSystemMXBean system = (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
        facts.put("cores", Runtime.getRuntime().availableProcessors());
        facts.put("processor", processor());
        facts.put("memory", Figures.bytes(system.getTotalMemorySize()));
        facts.put("system", System.getProperty("os.name") + ' ' + System.getProperty("os.version") + ' ' + System.getProperty("os.arch"));
        facts.put("jvm", System.getProperty("java.vm.name") + ' ' + System.getProperty("java.runtime.version"));
        facts.put("heapMax", Figures.bytes(Runtime.getRuntime().maxMemory()));
        facts.put("fileSystem", directory == null ? null : fileSystem(directory));
        facts.put("loadAverageBefore", LOAD_AVERAGE_BEFORE);
        facts.put("loadAverage", loadAverage());
        facts.put("finishedAt", Instant.now().truncatedTo(ChronoUnit.SECONDS).toString());
        return facts;
    }

    /** Returns the type of the directory's file system, such as {@code ext4}, or "unknown". */
    public static String fileSystem(final Path directory) {
        try {
            return Files.getFileStore(directory).type();
        } catch (final IOException ex) {
            return "unknown";
        }
    }

    /** Returns a warning if other processes kept the machine busy when this was first asked, and otherwise null. Ask before a run. */
    public static synchronized String loadWarning() {
        if (workBefore == null) {
            workBefore = OtherWork.sample();
        }
        return workBefore.warning();
    }

    /** Returns the total length of all files under the directory. */
    public static long directoryBytes(final Path directory) {
        try (Stream<Path> files = Files.walk(directory)) {
            return files.filter(Files::isRegularFile).mapToLong(file -> file.toFile().length()).sum();
        } catch (final IOException ex) {
            throw new UncheckedIOException(ex);
        }
    }

    private static double loadAverage() {
        return Math.round(ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage() * 100) / 100.0;
    }

    private static String processor() {
        try (Stream<String> lines = Files.lines(Path.of("/proc/cpuinfo"))) {
            return lines.filter(line -> line.startsWith("model name")).map(line -> line.substring(line.indexOf(':') + 1).strip()).findFirst()
                .orElse(System.getProperty("os.arch"));
        } catch (final IOException ex) {
            return System.getProperty("os.arch");
        }
    }
}
