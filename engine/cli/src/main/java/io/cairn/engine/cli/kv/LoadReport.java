package io.cairn.engine.cli.kv;

import io.cairn.engine.cli.command.CliFailure;
import io.cairn.engine.cli.command.Console;
import io.cairn.engine.cli.command.Escapes;
import io.cairn.engine.cli.command.Json;
import io.cairn.engine.client.BulkLoader;
import io.cairn.fsm.Bytes;

import java.util.Locale;

/**
 * What {@code cairn kv load} prints: its durable lines, its progress, and at the end its first and last row. A header or a wrong separator cannot be
 * told from data, so the user is shown how the lines were split. Not thread-safe.
 */
final class LoadReport {
    private static final int REPORT_LINES = 500;

    private final Console console;
    private final boolean isJson;
    private final long fileBytes;
    private final long startNs = System.nanoTime();
    private final FieldStart lastKey = new FieldStart();
    private final FieldStart lastValue = new FieldStart();
    private String firstRow;
    private long rowCount;
    private long readBytes;
    private long reportedLines;

    /** As much of a key or value as a message needs. */
    private static final class FieldStart {
        private final byte[] bytes = new byte[Escapes.SHOWN_BYTES_MAX + 1];
        private int length;

        void copy(final Bytes field) {
            length = Math.min(bytes.length, field.length());
            field.buffer().getBytes(field.offset(), bytes, 0, length);
        }

        @Override
        public String toString() {
            return "'" + Escapes.abbreviate(bytes, 0, length) + "'";
        }
    }

    /** @param fileBytes 0 if the length of the input is unknown. */
    LoadReport(final Console console, final boolean isJson, final long fileBytes) {
        this.console = console;
        this.isJson = isJson;
        this.fileBytes = fileBytes;
    }

    void onRead(final long bytes) {
        readBytes += bytes;
    }

    void onRow(final Bytes key, final Bytes value) {
        lastKey.copy(key);
        lastValue.copy(value);
        if (rowCount++ == 0) {
            firstRow = lastRow();
        }
    }

    private String lastRow() {
        return lastKey + " = " + lastValue;
    }

    void onAcked(final long lines, final boolean isIdle) {
        if (isIdle || lines - reportedLines >= REPORT_LINES) {
            printAcked(lines, false);
        }
    }

    void printAcked(final long lines, final boolean isLast) {
        final boolean isReportDue = lines > reportedLines || isLast && lines == 0;
        if (!isJson && isReportDue) {
            reportedLines = lines;
            console.printLine("acked " + lines);
            if (console.hasOutputFailed()) {
                throw new CliFailure("standard output: " + console.outputError() + "; the first " + lines + " lines are loaded");
            }
        }
    }

    /** @param isEscaped true if the lines are those that Cairn writes, which have no cells. */
    void printSummary(final long lines, final boolean isEscaped) {
        if (isJson) {
            final double seconds = (System.nanoTime() - startNs) / 1e9;
            console.printLine(
                new Json().object().put("acked", lines).put("seconds", seconds).put("linesPerSecond", lines / seconds).endObject().toString());
        }
        final String rows = rowCount == 1 ? "1 row, " + firstRow : rowCount + " rows, from " + firstRow + " to " + lastRow();
        console.err().println(rowCount == 0 ? "loaded no rows" :
            "loaded " + rows + "; --skip leaves out a header" + (isEscaped ? "" : ", and --cells chooses the separator"));
    }

    void show(final long lines) {
        if (console.progress().isDue()) {
            final String share = fileBytes == 0 ? "" : ", " + Math.min(100, readBytes * 100 / fileBytes) + " % read";
            console.progress().show(String.format(Locale.ROOT, "%,d lines%s", lines, share));
        }
    }

    void showWritten(final BulkLoader.Progress done) {
        console.progress().showShare("of the sorted rows written", done.rowsWritten(), done.rowsPut());
    }
}
