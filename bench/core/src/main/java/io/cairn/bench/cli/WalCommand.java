package io.cairn.bench.cli;

import io.cairn.bench.baseline.DiskBaseline;
import io.cairn.bench.log.LogRig;
import io.cairn.bench.report.Document;
import io.cairn.bench.report.Figures;
import io.cairn.bench.report.Json;
import io.cairn.bench.report.MachineFacts;
import io.cairn.bench.report.Result;
import io.cairn.wal.io.disk.FileTrees;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * {@code cairn-bench wal}: measures appends to the write-ahead log in isolation, as a burst into recycled segments and as a sustained stream. The
 * baseline is the disk's sequential write rate.
 */
@Command(
    name = "wal",
    description = "Append to the write-ahead log alone, without fsync: a burst into recycled segments, and a sustained stream that has to reach the "
        + "disk, beside the disk's own sequential write (fsynced every 64 MiB) of as many bytes in the same run.")
final class WalCommand extends DirectoryCommand {
    @Option(names = "--payload", paramLabel = "SIZE", defaultValue = "64", converter = Converters.SizeBytes.class,
        description = "Bytes of every payload (default: ${DEFAULT-VALUE}).")
    private long payloadBytes;

    @Option(names = "--burst", paramLabel = "SIZE", defaultValue = "2g", converter = Converters.SizeBytes.class,
        description = "Bytes of log of the burst (default: ${DEFAULT-VALUE}).")
    private long burstBytes;

    @Option(names = "--sustained", paramLabel = "SIZE", defaultValue = "4g", converter = Converters.SizeBytes.class,
        description = "Bytes of log of the sustained stream, and of the disk's own write (default: ${DEFAULT-VALUE}).")
    private long sustainedBytes;

    @Option(names = "--runs", paramLabel = "N", defaultValue = "3", converter = Converters.Count.class,
        description = "Number of runs (default: ${DEFAULT-VALUE}).")
    private long runs;

    @Mixin
    private OutputOptions output;

    @Override
    public Integer call() {
        require(payloadBytes <= 1 << 20, "--payload " + payloadBytes + " is more than 1m");
        require(burstBytes <= 16L << 30, "--burst " + burstBytes + " is more than 16g");
        output.check();
        return inDirectory(directory -> measure(directory, directory.scratch("wal-bench")));
    }

    private Integer measure(final DataDirectory directory, final Path place) throws IOException {
        final List<List<Result>> byRun = new ArrayList<>();
        for (int run = 1; run <= runs; run++) {
            final List<Result> results = new ArrayList<>();
            final String of = "run " + run + " of " + runs + ": ";
            progress.show(of + "burst");
            results.add(burst(place));
            FileTrees.delete(place);
            Result disk = null;
            for (int turn = 0; turn < 2; turn++) {
                // Alternate the order, so that the same measurement does not always follow the burst.
                if (turn == run % 2) {
                    progress.show(of + "sustained");
                    results.add(sustained(place));
                    FileTrees.delete(place);
                } else {
                    progress.show(of + "the disk's own sequential write");
                    disk = bytesResult("disk, sequential write of 1 MiB pieces", sustainedBytes,
                        DiskBaseline.sequentialWriteBytesPerSecond(directory.path(), sustainedBytes, LogRig.SEGMENT_BYTES), 1 << 20, 0);
                }
            }
            results.add(disk);
            byRun.add(results);
        }
        final List<Result> medians = new ArrayList<>();
        for (int i = 0; i < byRun.get(0).size(); i++) {
            final int series = i;
            // Runs cannot be merged, so report the run with the median rate. For an even count, take the slower of the middle two.
            medians.add(byRun.stream().map(results -> results.get(series)).sorted(Comparator.comparingDouble(Result::achievedRate)).toList()
                .get((byRun.size() - 1) / 2));
        }
        final List<String> findings = List.of(
            "burst: " + Figures.count(medians.get(0).achievedRate()) + " records/s; each row is the median run of " + runs,
            "sustained: " + Figures.bytes(rate(medians.get(1))) + "/s, " + Figures.ratio(rate(medians.get(1)) / rate(medians.get(2)))
                + " the disk's own sequential write (" + Figures.bytes(rate(medians.get(2))) + "/s)");
        final Map<String, Object> configuration = Json.object(
            "payloadBytes", payloadBytes, "burstBytes", burstBytes, "sustainedBytes", sustainedBytes,
            "forceMethod", Figures.name(LogRig.SYNC_METHOD), "runs", runs);
        final Map<String, Object> more = Json.object(
            "durabilityMeaning", "handed to the operating system: survives a process crash, not a power loss", "findings", findings);
        final Document document = new Document(
            "wal", null, "os", configuration, MachineFacts.collect(directory.path()), medians, List.of(), byRun, more);
        output.write(out(), document);
        return 0;
    }

    private Result burst(final Path place) {
        final int segments = Math.toIntExact(burstBytes / LogRig.SEGMENT_BYTES) + 3;
        try (LogRig rig = new LogRig(place, (int) payloadBytes, segments)) {
            final long records = Math.max(1, burstBytes / rig.recordBytes());
            // Fill every segment once before timing starts.
            rig.append((long) segments * LogRig.SEGMENT_BYTES / rig.recordBytes());
            rig.recycle();
            final long stallsBefore = rig.stalls();
            final long elapsedNs = rig.append(records);
            return bytesResult("append, burst", records * rig.recordBytes(), records * (double) rig.recordBytes() * 1e9 / elapsedNs,
                rig.recordBytes(), rig.stalls() - stallsBefore);
        }
    }

    private Result sustained(final Path place) {
        try (LogRig rig = new LogRig(place, (int) payloadBytes, 4)) {
            final long records = Math.max(1, sustainedBytes / rig.recordBytes());
            rig.startBackground();
            final long startNs = System.nanoTime();
            try {
                rig.append(records);
            } finally {
                rig.stopBackground();
            }
            rig.syncAll();
            final long elapsedNs = System.nanoTime() - startNs;
            return bytesResult("append, sustained", records * rig.recordBytes(), records * (double) rig.recordBytes() * 1e9 / elapsedNs,
                rig.recordBytes(), rig.stalls());
        }
    }

    private static Result bytesResult(
        final String operation, final long bytes, final double bytesPerSecond, final int pieceBytes, final long stalls) {
        final Map<String, Object> more = new LinkedHashMap<>();
        more.put("score", bytesPerSecond / pieceBytes);
        more.put("unit", "pieces/s");
        more.put("pieceBytes", pieceBytes);
        more.put("bytes", bytes);
        more.put("bytesPerSecond", bytesPerSecond);
        more.put("segmentNotReady", stalls);
        return new Result(operation, "throughput", null, bytesPerSecond / pieceBytes, bytes / pieceBytes, null, null, more);
    }

    private static double rate(final Result result) {
        return ((Number) result.extraFields().get("bytesPerSecond")).doubleValue();
    }
}
