package io.cairn.engine.cli.files;

import io.cairn.engine.cli.command.CairnCommand;
import io.cairn.engine.cli.command.Json;
import io.cairn.engine.node.backup.BackupLogInspector;
import io.cairn.wal.RecordSummary;
import io.cairn.wal.SegmentSummary;
import io.cairn.wal.WalInspector;
import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.DirectBuffer;
import org.agrona.PrintBufferUtil;
import picocli.CommandLine.Option;

import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Predicate;

/** Prints a log's segments and records, as text or as one streamed JSON document. Not thread-safe. */
final class WalDump {
    private static final String[] TYPES = {"0", "COMMAND", "NO_OP", "CONFIGURATION", "TICK", "SESSION"};

    private final List<SegmentSummary> segments;
    private final BiConsumer<Path, Predicate<RecordSummary>> records;
    private final Function<RecordSummary, String> payloadText;
    private final Selection selection;
    private final CairnCommand root;
    private final PrintWriter out;
    private final Json json;
    private long printedCount;

    WalDump(final WalInspector inspector, final Selection selection, final CairnCommand root) {
        this(inspector.segments(), (file, visitor) -> inspector.forEachRecord(file, visitor::test),
            record -> inspector.hexDump(record.file(), record.offset() + RecordDescriptor.HEADER_LENGTH, record.payloadLength()), selection, root);
    }

    WalDump(final BackupLogInspector backup, final Selection selection, final CairnCommand root) {
        this(backup.segments(), backup::forEachRecord, record -> PrintBufferUtil.prettyHexDump(record.payload()), selection, root);
    }

    private WalDump(
        final List<SegmentSummary> segments, final BiConsumer<Path, Predicate<RecordSummary>> records,
        final Function<RecordSummary, String> payloadText, final Selection selection, final CairnCommand root) {
        this.segments = segments;
        this.records = records;
        this.payloadText = payloadText;
        this.selection = selection;
        this.root = root;
        out = root.console().out();
        json = new Json(out);
    }

    /** The options of {@code wal dump} that select which records to print. */
    static final class Selection {
        @Option(names = "--from", paramLabel = "INDEX", defaultValue = "0", description = "First index to show (default: the first of the log).")
        private long from;

        @Option(names = "--to", paramLabel = "INDEX", defaultValue = "" + Long.MAX_VALUE,
            description = "Last index to show (default: the last of the log).")
        private long to;

        @Option(names = "--limit", paramLabel = "N", defaultValue = "" + Long.MAX_VALUE, description = "Show at most N records (default: all).")
        private long limit;

        @Option(names = "--payload", description = "Show the payloads, in hexadecimal.")
        private boolean payload;

        @Option(names = "--segments", description = "Show the segments only.")
        private boolean isSegmentsOnly;

        private boolean includes(final RecordSummary record) {
            return !record.isGood() || record.index() >= from && record.index() <= to;
        }

        private boolean includes(final SegmentSummary segment) {
            return segment.state() == SegmentSummary.State.DAMAGED || segment.baseIndex() <= to && segment.lastIndex() >= from - 1;
        }
    }

    void run(final Path dir) {
        if (root.isJson()) {
            json.object().put("directory", dir.toString()).array("segments");
        }
        for (final SegmentSummary segment : segments) {
            show(segment);
            if (printedCount >= selection.limit || root.console().hasOutputFailed()) {
                break;
            }
        }
        if (root.isJson()) {
            json.endArray().endObject().endLine();
        }
        out.flush();
    }

    private void show(final SegmentSummary segment) {
        final String created = Instant.ofEpochMilli(segment.createdMs()).toString();
        if (root.isJson()) {
            json.object().put("file", segment.file().getFileName().toString()).put("state", segment.state().name())
                .put("segmentId", segment.segmentId()).put("baseIndex", segment.baseIndex()).put("lastIndex", segment.lastIndex())
                .put("entries", segment.entryCount()).put("bytes", segment.segmentBytes()).put("usedBytes", segment.usedBytes())
                .put("generation", segment.generation()).put("createdMs", segment.createdMs()).put("problem", segment.problem()).array("records");
        } else {
            out.printf(Locale.ROOT, "%s %s id=%d base=%d last=%d entries=%d bytes=%d used=%d generation=%d created=%s%s%n",
                segment.file().getFileName(), segment.state(), segment.segmentId(), segment.baseIndex(), segment.lastIndex(), segment.entryCount(),
                segment.segmentBytes(), segment.usedBytes(), segment.generation(), created,
                segment.problem() == null ? "" : "  DAMAGED: " + segment.problem());
        }
        final boolean hasRecords = segment.state() != SegmentSummary.State.SPARE && segment.problem() == null;
        if (!selection.isSegmentsOnly && hasRecords && selection.includes(segment)) {
            records.accept(segment.file(), this::show);
        }
        if (root.isJson()) {
            json.endArray().endObject();
        }
    }

    private boolean show(final RecordSummary record) {
        if (record.isGood() && record.index() > selection.to) {
            return false;
        }
        if (selection.includes(record)) {
            if (root.isJson()) {
                showJson(record);
            } else {
                showLine(record);
            }
            printedCount++;
        }
        return printedCount < selection.limit && !(printedCount % 1024 == 0 && root.console().hasOutputFailed());
    }

    private void showLine(final RecordSummary record) {
        out.printf(Locale.ROOT, "  offset=%d index=%d term=%d type=%s flags=%x time=%d length=%d crc=%08x chain=%08x floorLag=%d%s%n",
            record.offset(), record.index(), record.term(), type(record), record.flags(), record.timestampMs(), record.payloadLength(),
            record.payloadCrc(), record.chain(), record.floorLag(), record.isGood() ? "" : "  BAD: " + record.problem());
        if (selection.payload && record.payloadLength() > 0) {
            payloadText.apply(record).lines().forEach(line -> out.println("    " + line));
        }
    }

    private void showJson(final RecordSummary record) {
        json.object().put("offset", record.offset()).put("index", record.index()).put("term", record.term()).put("type", type(record))
            .put("flags", record.flags()).put("timestampMs", record.timestampMs()).put("length", record.payloadLength())
            .put("crc", HexFormat.of().toHexDigits(record.payloadCrc())).put("chain", HexFormat.of().toHexDigits(record.chain()))
            .put("floorLag", record.floorLag()).put("problem", record.problem());
        if (selection.payload) {
            json.put("payload", hex(record.payload(), record.payloadLength()));
        }
        json.endObject();
    }

    private static String type(final RecordSummary record) {
        return record.type() > 0 && record.type() < TYPES.length ? TYPES[record.type()] : Integer.toString(record.type());
    }

    private static String hex(final DirectBuffer payload, final int length) {
        final byte[] bytes = new byte[length];
        payload.getBytes(0, bytes);
        return HexFormat.of().formatHex(bytes);
    }
}
