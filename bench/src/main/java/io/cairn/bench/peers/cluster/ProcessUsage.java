package io.cairn.bench.peers.cluster;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The processor time and the context switches of some processes, from their start until one reading. Switches are read from {@code /proc}, so they
 * are known only on Linux, and only for the threads that still run.
 */
record ProcessUsage(long processorNs, Map<File, Switches> byThread) {
    private static final Pattern SWITCHES = Pattern.compile("\nvoluntary_ctxt_switches:\\s*(\\d+)\nnonvoluntary_ctxt_switches:\\s*(\\d+)");
    private static final Switches NONE = new Switches(0, 0);

    /**
     * @param wakeUps how often a thread has slept.
     * @param all also how often it has lost its core by yielding or by preemption.
     */
    record Switches(long wakeUps, long all) {
    }

    static ProcessUsage read(final List<ProcessHandle> processes) {
        final Map<File, Switches> byThread = new HashMap<>();
        long processorNs = 0;
        for (final ProcessHandle process : processes) {
            processorNs += process.info().totalCpuDuration().orElse(Duration.ZERO).toNanos();
            Stream.ofNullable(new File("/proc/" + process.pid() + "/task").listFiles()).flatMap(Stream::of).forEach(thread -> read(thread, byThread));
        }
        return new ProcessUsage(processorNs, byThread);
    }

    private static void read(final File thread, final Map<File, Switches> byThread) {
        try {
            final Matcher counts = SWITCHES.matcher(Files.readString(thread.toPath().resolve("status"), StandardCharsets.ISO_8859_1));
            if (counts.find()) {
                final long wakeUps = Long.parseLong(counts.group(1));
                byThread.put(thread, new Switches(wakeUps, wakeUps + Long.parseLong(counts.group(2))));
            }
        } catch (final IOException ended) {
            // The thread has ended since it was listed.
        }
    }

    /** Returns the result fields that say what each of the orders since an earlier reading has taken. */
    Map<String, Object> perOrderSince(final ProcessUsage earlier, final long orders) {
        final Map<String, Object> fields = new LinkedHashMap<>();
        fields.put(BookPeer.PROCESSOR_TIME, (double) (processorNs - earlier.processorNs) / orders);
        if (!byThread.isEmpty()) {
            fields.put(BookPeer.WAKE_UPS, (double) countSince(earlier, Switches::wakeUps) / orders);
            fields.put(BookPeer.SWITCHES, (double) countSince(earlier, Switches::all) / orders);
        }
        return fields;
    }

    private long countSince(final ProcessUsage earlier, final ToLongFunction<Switches> kind) {
        return byThread.entrySet().stream()
            .mapToLong(thread -> kind.applyAsLong(thread.getValue()) - kind.applyAsLong(earlier.byThread.getOrDefault(thread.getKey(), NONE))).sum();
    }
}
