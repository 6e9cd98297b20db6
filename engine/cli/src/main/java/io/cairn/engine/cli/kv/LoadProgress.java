package io.cairn.engine.cli.kv;

import io.cairn.engine.cli.command.CliFailure;
import io.cairn.engine.cli.command.Console;
import io.cairn.engine.cli.command.Json;
import io.cairn.engine.client.BulkLoader;

import java.util.Locale;
import java.util.concurrent.TimeUnit;

/** Prints the durable lines of {@code cairn kv load} on standard output, and its progress on a terminal. Not thread-safe. */
final class LoadProgress {
    private static final int REPORT_LINES = 500;
    private static final long INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(500);

    private final Console console;
    private final boolean isJson;
    private final long fileBytes;
    private final long startNs = System.nanoTime();
    private long readBytes;
    private long reportedLines;
    private long shownNs = startNs;
    private long shownLines;

    /** @param fileBytes 0 if the length of the input is unknown. */
    LoadProgress(final Console console, final boolean isJson, final long fileBytes) {
        this.console = console;
        this.isJson = isJson;
        this.fileBytes = fileBytes;
    }

    void onRead(final long bytes) {
        readBytes += bytes;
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

    void printSummary(final long lines) {
        if (isJson) {
            final double seconds = (System.nanoTime() - startNs) / 1e9;
            console.printLine(
                new Json().object().put("acked", lines).put("seconds", seconds).put("linesPerSecond", lines / seconds).endObject().toString());
        }
    }

    void show(final long lines) {
        final long nowNs = System.nanoTime();
        if (nowNs - shownNs >= INTERVAL_NS) {
            showLines(lines, (lines - shownLines) * 1e9 / (nowNs - shownNs), "");
            shownNs = nowNs;
            shownLines = lines;
        }
    }

    void showTotal(final long lines) {
        showLines(lines, lines * 1e9 / Math.max(1, System.nanoTime() - startNs), "\n");
    }

    private void showLines(final long lines, final double rate, final String end) {
        final String share = fileBytes == 0 ? "" : String.format(Locale.ROOT, " %3d%%", Math.min(100, readBytes * 100 / fileBytes));
        showText(String.format(Locale.ROOT, "\r%,d lines%s  %,.0f/s %s", lines, share, rate, end));
    }

    void showWritten(final BulkLoader.Progress done) {
        final String end = done.rowsWritten() == done.rowsPut() ? "\n" : "";
        showText(String.format(Locale.ROOT, "\r%,d of %,d sorted rows written %s", done.rowsWritten(), done.rowsPut(), end));
    }

    private void showText(final String text) {
        if (console.showsProgress()) {
            console.err().print(text);
            console.err().flush();
        }
    }
}
