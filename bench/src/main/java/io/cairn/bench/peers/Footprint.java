package io.cairn.bench.peers;

import io.cairn.bench.process.Programs;
import io.cairn.bench.report.Figures;
import io.cairn.bench.report.MachineFacts;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.management.JMException;
import javax.management.ObjectName;

/**
 * Measures a store's memory and disk footprint. Memory is the live Java heap plus all resident memory outside the heap, including native buffers and
 * mapped files. Heap pages that are resident but free are not counted.
 */
public final class Footprint {
    /** The JSON field of the disk use. */
    public static final String DISK = "diskBytes";
    /** The JSON fields of the memory, the highest disk use, and the bytes written to the device. */
    public static final String MEMORY = "memoryBytes";
    public static final String PEAK_DISK = "peakDiskBytes";
    public static final String WRITTEN = "deviceWrittenBytes";

    private static final Path SMAPS = Path.of("/proc/self/smaps");
    /** The address range of a heap space. ParallelGC and SerialGC print a third address in the middle, and G1 does not. */
    private static final Pattern HEAP_SPACE = Pattern.compile("\\[0x([0-9a-f]+),(?: ?0x[0-9a-f]+,)? ?0x([0-9a-f]+)\\)");
    private static final Pattern MAPPING = Pattern.compile("^([0-9a-f]+)-([0-9a-f]+) .*");
    private static final int UNKNOWN = 0;

    private Footprint() {
    }

    /**
     * Records the store's disk use and memory growth after the load.
     *
     * @param memoryBytesBefore the value of {@link #memoryBytes} before the store was opened.
     */
    public static void record(final Turn turn, final long memoryBytesBefore) {
        sizes(turn.directory(), memoryBytesBefore).forEach(turn::recordMetric);
    }

    /**
     * Returns the store's current disk use and memory growth in bytes, keyed by JSON field name.
     *
     * @param memoryBytesBefore the value of {@link #memoryBytes} before the store was opened.
     */
    public static Map<String, Long> sizes(final Path directory, final long memoryBytesBefore) {
        return new TreeMap<>(Map.of(DISK, diskBytes(directory), MEMORY, Math.max(0, memoryBytes() - memoryBytesBefore)));
    }

    /**
     * Records the store's disk use and memory growth after sustained writes.
     *
     * @param memoryBytesBefore the value of {@link #memoryBytes} before the store was opened.
     */
    public static void recordSustained(final Turn turn, final long memoryBytesBefore) {
        turn.recordMetric("sustainedDiskBytes", diskBytes(turn.directory()));
        turn.recordMetric("sustainedMemoryBytes", Math.max(0, memoryBytes() - memoryBytesBefore));
    }

    /** Returns report lines for the footprints recorded after the load and after sustained writes. */
    public static List<String> findings(final String peer, final Map<String, Long> facts) {
        return Stream.concat(
            finding(peer + " after the load", facts.get(DISK), facts.get(MEMORY)),
            finding(peer + " after sustained puts", facts.get("sustainedDiskBytes"), facts.get("sustainedMemoryBytes"))).toList();
    }

    private static Stream<String> finding(final String when, final Long disk, final Long memory) {
        return disk == null || memory == null ? Stream.empty() :
            Stream.of(when + ": " + Figures.bytes(disk) + " on disk, " + Figures.bytes(memory) + " in memory");
    }

    /** Runs a GC and returns the size of the live heap plus the resident memory outside the heap. */
    public static long memoryBytes() {
        System.gc();
        final long live = ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
        trimNativeHeap();
        try {
            final long[] heap = heapRange();
            long resident = 0;
            boolean isHeap = false;
            for (final String line : Files.readAllLines(SMAPS, StandardCharsets.ISO_8859_1)) {
                final Matcher mapping = MAPPING.matcher(line);
                if (mapping.matches()) {
                    final long from = Long.parseUnsignedLong(mapping.group(1), 16);
                    isHeap = from >= heap[0] && from < heap[1];
                } else if (!isHeap && line.startsWith("Rss:")) {
                    resident += Long.parseLong(line.substring(4, line.length() - 2).strip()) * 1024;
                }
            }
            return live + resident;
        } catch (final IOException | JMException ex) {
            // Without /proc or HotSpot's diagnostic commands, fall back to the heap alone. All products are then measured that way.
            return live;
        }
    }

    /** Returns free malloc memory to the OS. Otherwise a store that reuses memory freed in an earlier turn would appear to need none. */
    private static void trimNativeHeap() {
        try {
            runDiagnosticCommand("systemTrimNativeHeap");
        } catch (final JMException ex) {
            // This JVM lacks the command, so RocksDB's memory will be understated.
        }
    }

    private static String runDiagnosticCommand(final String command) throws JMException {
        return (String) ManagementFactory.getPlatformMBeanServer()
            .invoke(new ObjectName("com.sun.management:type=DiagnosticCommand"), command, null, null);
    }

    /** Returns the lowest and highest address of the Java heap, parsed from the {@code GC.heap_info} diagnostic command. */
    private static long[] heapRange() throws JMException {
        final String text = runDiagnosticCommand("gcHeapInfo");
        long from = Long.MAX_VALUE;
        long to = UNKNOWN;
        final Matcher space = HEAP_SPACE.matcher(text.lines().takeWhile(line -> !line.contains("Metaspace")).reduce("", String::concat));
        while (space.find()) {
            from = Math.min(from, Long.parseUnsignedLong(space.group(1), 16));
            to = Math.max(to, Long.parseUnsignedLong(space.group(2), 16));
        }
        return new long[] {from, to};
    }

    /** Returns the disk space allocated to the directory's files. File lengths would overstate it for sparse files. */
    public static long diskBytes(final Path directory) {
        try {
            return Long.parseLong(Programs.require("du", "-s", "-B1", directory.toString()).split(" ")[0]);
        } catch (final IOException | NumberFormatException ex) {
            // If du is unavailable, fall back to summing file lengths.
            return MachineFacts.directoryBytes(directory);
        }
    }
}
