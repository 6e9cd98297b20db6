package io.cairn.engine.cli.stat;

import io.cairn.engine.cli.command.Json;
import io.cairn.engine.pipeline.stall.StallCause;
import io.cairn.engine.status.CounterSample;
import io.cairn.engine.status.EngineCounter;
import io.cairn.snapshot.plan.Reason;

import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Summarizes a node's counters for snapshots, write stalls and disk usage. A counters file that lacks them gives no summary. */
record StorageSummary(List<CounterSample> samples) {
    /**
     * The names of snapshot reasons, indexed by the value of {@link EngineCounter#SNAPSHOT_REASON}. They match the labels of the per-reason counters.
     */
    private static final List<String> REASON_NAMES =
        List.of("none", "entries", "log-size", "ratio", "interval", "log-full", "request", "cache", "replay", "idle", "space", "retry", "terms");
    private static final List<String> UNITS = List.of("KiB", "MiB", "GiB", "TiB", "PiB", "EiB");

    private enum Part {
        LIVE("live data", "diskLiveBytes"),
        DEAD("dead pages", "diskDeadBytes"),
        /** All other snapshots, an unfinished one and the parity included, if there is a fallback. */
        FALLBACK("fallback", "diskFallbackBytes"),
        LOG("log", "diskLogBytes"),
        SPARES("spare segments", "diskSpareBytes"),
        /** The small files, and parity and unfinished or damaged snapshots if there is no fallback. */
        OTHER("other files", "diskOtherBytes");

        private final String label;
        private final String jsonName;

        Part(final String label, final String jsonName) {
            this.label = label;
            this.jsonName = jsonName;
        }
    }

    static String reasonName(final long value) {
        return value >= 0 && value < REASON_NAMES.size() ? REASON_NAMES.get((int)value) :
            StallCause.withNumber(value).map(StallCause::label).orElse("unknown");
    }

    void appendTo(final StringBuilder text) {
        if (!isAvailable()) {
            return;
        }
        line(text, "last snapshot", value(EngineCounter.SNAPSHOT_REASON) == 0 ? "none since the start" :
            "taken because " + reasonText(EngineCounter.SNAPSHOT_REASON));
        line(text, "write stalls", value(EngineCounter.WRITE_STALL) == 0 ? "none" : String.format(Locale.ROOT, "%.3f s in all, last because %s",
            value(EngineCounter.WRITE_STALL) / 1e9, reasonText(EngineCounter.WRITE_STALL_REASON)));
        ratio(text, "compression ratio", compression(),
            bytes(EngineCounter.SNAPSHOT_LIVE) + " of live pages are stored in " + bytes(EngineCounter.SNAPSHOT_LIVE_STORED));
        ratio(text, "write amplification", writeAmplification(), bytes(EngineCounter.LOG_WRITTEN) + " of log led to " +
            bytes(EngineCounter.SNAPSHOT_WRITTEN) + " of snapshots, of which cleaning copied " + bytes(EngineCounter.SNAPSHOT_COPIED));
        ratio(text, "space amplification", spaceAmplification(),
            bytes(EngineCounter.DISK_USED) + " on disk for " + bytes(EngineCounter.STATE_LIVE) + " of live pages");
        diskParts().forEach((part, bytes) -> line(text, "  " + part.label, bytes(bytes)));
        if (value(EngineCounter.DISK_HELD_OPEN) > 0) {
            line(text, "  held for readers", bytes(EngineCounter.DISK_HELD_OPEN) + " more in deleted files, which du does not show");
        }
        line(text, "headroom", value(EngineCounter.VOLUME_FULL) != 0 ? "none: writes that add data are refused; delete data or free space" :
            bytes(EngineCounter.VOLUME_HEADROOM) + " free beyond what the next snapshot and deletes need");
        line(text, "fallback snapshot", switch (fallback()) {
            case "dropped" -> "given up for lack of space; delete data or free space";
            case "none" -> "none yet, or snapshot.fallback is false";
            default -> "present";
        });
    }

    /** Adds the summary's fields to the current JSON object. */
    void putInto(final Json json) {
        if (isAvailable()) {
            json.put("snapshotReason", reasonName(value(EngineCounter.SNAPSHOT_REASON)))
                .put("writeStallReason", reasonName(value(EngineCounter.WRITE_STALL_REASON))).put("writeStallNs", value(EngineCounter.WRITE_STALL))
                .put("compressionRatio", compression()).put("writeAmplification", writeAmplification())
                .put("spaceAmplification", spaceAmplification()).put("headroomBytes", value(EngineCounter.VOLUME_HEADROOM))
                .put("volumeFull", value(EngineCounter.VOLUME_FULL) != 0).put("fallback", fallback());
            diskParts().forEach((part, bytes) -> json.put(part.jsonName, bytes));
            json.put("diskHeldForReadersBytes", value(EngineCounter.DISK_HELD_OPEN));
        }
    }

    /**
     * Divides the size of the node's directories, or returns nothing if the file lacks their counters. The directories are measured a moment before
     * or after the other counters, so each part is limited to what is left of its directory.
     */
    private Map<Part, Long> diskParts() {
        final Map<Part, Long> parts = new EnumMap<>(Part.class);
        if (samples.stream().anyMatch(sample -> sample.counter() == EngineCounter.LOG_SEGMENTS_DISK)) {
            final long snapshotBytes = value(EngineCounter.SNAPSHOT_DISK);
            parts.put(Part.LIVE, Math.min(snapshotBytes, value(EngineCounter.SNAPSHOT_LIVE_STORED)));
            parts.put(Part.DEAD, Math.min(snapshotBytes - sum(parts), value(EngineCounter.SNAPSHOT_DEAD)));
            parts.put(Part.FALLBACK, value(EngineCounter.SNAPSHOT_FALLBACK) == 0 ? 0 : snapshotBytes - sum(parts));
            parts.put(Part.LOG, Math.min(value(EngineCounter.LOG_DISK), value(EngineCounter.LOG_SEGMENTS_DISK)));
            parts.put(Part.SPARES, value(EngineCounter.LOG_DISK) - parts.get(Part.LOG));
            parts.put(Part.OTHER, Math.max(0, value(EngineCounter.DISK_USED) - sum(parts)));
        }
        return parts;
    }

    private static long sum(final Map<Part, Long> parts) {
        return parts.values().stream().mapToLong(Long::longValue).sum();
    }

    private boolean isAvailable() {
        return samples.stream().anyMatch(sample -> sample.counter() == EngineCounter.DISK_USED);
    }

    private double compression() {
        return StatCommand.ratio(samples, EngineCounter.SNAPSHOT_LIVE, EngineCounter.SNAPSHOT_LIVE_STORED);
    }

    private double writeAmplification() {
        return 1 + StatCommand.ratio(samples, EngineCounter.SNAPSHOT_WRITTEN, EngineCounter.LOG_WRITTEN);
    }

    private double spaceAmplification() {
        return StatCommand.ratio(samples, EngineCounter.DISK_USED, EngineCounter.STATE_LIVE);
    }

    private String fallback() {
        return value(EngineCounter.SNAPSHOT_FALLBACK_DROPPED) != 0 ? "dropped" : value(EngineCounter.SNAPSHOT_FALLBACK) != 0 ? "present" : "none";
    }

    private String reasonText(final EngineCounter counter) {
        final long value = value(counter);
        return value > 0 && value < Reason.values().length ? Reason.values()[(int)value].text() :
            StallCause.withNumber(value).map(cause -> cause.text).orElse("of a reason that this version does not know");
    }

    private long value(final EngineCounter counter) {
        return StatCommand.value(samples, counter);
    }

    private String bytes(final EngineCounter counter) {
        return bytes(value(counter));
    }

    static String bytes(final long bytes) {
        double amount = Math.max(0, bytes) / 1024.0;
        int unit = 0;
        while (amount >= 1024) {
            amount /= 1024;
            unit++;
        }
        return String.format(Locale.ROOT, "%.1f %s", amount, UNITS.get(unit));
    }

    private static void ratio(final StringBuilder text, final String label, final double ratio, final String explanation) {
        if (Double.isFinite(ratio)) {
            line(text, label, String.format(Locale.ROOT, "%.2f: %s", ratio, explanation));
        }
    }

    private static void line(final StringBuilder text, final String label, final String words) {
        text.append(String.format(Locale.ROOT, "%-28s %s%n", label, words));
    }
}
