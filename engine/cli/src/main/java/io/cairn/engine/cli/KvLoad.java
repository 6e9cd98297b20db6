package io.cairn.engine.cli;

import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.ReplyHandler;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Bytes;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.UnsafeBuffer;

import java.io.FileInputStream;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/**
 * Implements {@code cairn kv load}. It puts each line of a file, with as many requests in flight as the engine accepts, and reports how many lines
 * are durable. Not thread-safe.
 *
 * <p>Replies arrive in log order, which is the order of the file, so each reply makes a longer prefix of the file durable. Blank lines need no reply.
 * No session is needed, because repeating a load writes the same values.
 */
final class KvLoad implements AutoCloseable, ReplyHandler {
    private static final long REJECTED = -1;
    private static final int AMBIGUOUS_LINE = Integer.MIN_VALUE;
    private static final int REPORT_LINES = 500;
    private static final int POLL_LIMIT = 250;
    private static final int POLL_INTERVAL = 64;
    private static final long PROGRESS_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(500);

    /**
     * The format of the input lines.
     *
     * @param isEscaped whether the lines use the escape sequences of {@code kv batch}.
     * @param cells the separator between key and value; null if {@code --cells} was not given.
     * @param skip the number of leading lines to skip.
     */
    record InputFormat(LineInput input, boolean isEscaped, Cells.Separator cells, long skip) {
    }

    private final String name;
    private final Console console;
    private final IdleStrategy backoff = KvTarget.newIdleStrategy();
    private final boolean isJson;
    private final InputFormat format;
    private final Cells cells;
    private final ByteLines lines;
    private final LineFormatCheck formatCheck;
    private final long fileBytes;
    private final UnsafeBuffer line = new UnsafeBuffer(new byte[0]);
    private final UnsafeBuffer field = new UnsafeBuffer(new byte[0]);
    private final Bytes keyBytes = new Bytes();
    private final Bytes valueBytes = new Bytes();
    private final HeaderLines header = new HeaderLines();
    private final DecorationLines decorations = new DecorationLines();
    private long[] lineNumbers = new long[1 << 13];
    private long[] correlationIds = new long[1 << 13];
    private int tableId;
    private long ttlMs;
    private long sentCount;
    private long answeredCount;
    private long ackedCount;
    private long reportedCount;
    private long readBytes;
    private int rejectedStatus;
    private String formatError;
    private long rowStart;
    private long rejectedLine = Long.MAX_VALUE;
    private long startNs;
    private long progressNs;
    private long progressAcked;

    /**
     * Opens the input file. This happens before the data directory is opened, so a bad file name creates no directory.
     *
     * @param name the file's name, or {@code -} for standard input.
     */
    KvLoad(final String name, final Console console, final boolean isJson, final InputFormat format) {
        this.name = name;
        this.console = console;
        this.isJson = isJson;
        this.format = format;
        this.cells = format.cells() == null || format.cells() == Cells.Separator.NONE ? null : new Cells(format.cells());
        InputStream source = console.in();
        long bytes = 0;
        if (!"-".equals(name)) {
            final Path path = Arguments.path(name);
            if (Files.isDirectory(path)) {
                throw new CliFailure(name + ": is a directory; name a file of lines");
            }
            if (!Files.exists(path)) {
                throw new CliFailure(name + ": no such file; name a file of lines, or - for standard input");
            }
            try {
                bytes = Files.size(path);
                source = new FileInputStream(path.toFile());
            } catch (final FileNotFoundException ex) {
                throw new CliFailure(name + ": cannot be read; check its permissions");
            } catch (final IOException ex) {
                throw new UncheckedIOException(ex);
            }
        }
        lines = format.input().lines(source);
        formatCheck = new LineFormatCheck(lines, format.isEscaped(), format.cells() == null);
        fileBytes = bytes;
    }

    /**
     * Loads all lines into the table.
     *
     * @param timeToLiveMs the time to live of each key; 0 for no expiry.
     */
    void run(final KvTarget node, final int table, final long timeToLiveMs) {
        tableId = table;
        ttlMs = timeToLiveMs;
        startNs = System.nanoTime();
        progressNs = startNs;
        final int valueBytesMax = node.valueBytesMax();
        try (AsyncKeyValue client = node.newClient()) {
            lines.beforeWaiting(() -> drainBeforeBlocking(node, client));
            int problem = ApplyStatus.OK;
            while (problem == ApplyStatus.OK && rejectedStatus == 0 && !console.interruption().isRequested() && nextLine()) {
                problem = putLine(node, client, valueBytesMax);
            }
            while (answeredCount < sentCount) {
                await(node, client);
            }
            if (rejectedStatus == 0) {
                // All puts succeeded, so the blank lines after the last put count as loaded too.
                final boolean isCut = cells != null && (problem != ApplyStatus.OK || !cells.isRowComplete());
                ackedCount = isCut ? rowStart - 1 : problem == ApplyStatus.OK ? lines.lineNumber() : lines.lineNumber() - 1;
            }
            report(true);
            progress(System.nanoTime(), true);
            if (problem != ApplyStatus.OK || rejectedStatus != 0) {
                final int status = problem == ApplyStatus.OK ? rejectedStatus : problem;
                final long number = problem == ApplyStatus.OK ? rejectedLine : lines.lineNumber();
                final String reason = status == AMBIGUOUS_LINE ? formatError : client.explain(status);
                throw new CliFailure(name + ": line " + number + ": " + reason + "; the lines before it are loaded");
            }
            if (formatError != null) {
                throw new CliFailure(name + ": " + formatError + (ackedCount > 0 ? "; the first " + ackedCount + " lines are loaded" : ""));
            }
            if (console.interruption().isRequested()) {
                throw new CliFailure(name + ": interrupted; the first " + ackedCount + " lines are loaded, load it again for the rest");
            }
            printWarnings();
        }
        if (isJson) {
            final double seconds = (System.nanoTime() - startNs) / 1e9;
            console.printLine(new Json().object().put("acked", ackedCount).put("seconds", seconds).put("linesPerSecond", ackedCount / seconds)
                .endObject().toString());
        }
    }

    /**
     * Runs before blocking for input. Waits for all replies and reports progress, because more input may never come, and lets a signal end the
     * process at once.
     */
    private void drainBeforeBlocking(final KvTarget node, final AsyncKeyValue client) {
        while (answeredCount < sentCount) {
            await(node, client);
        }
        report(false);
        console.interruption().deferExit(false);
    }

    private void printWarnings() {
        if (format.input().isText()) {
            formatCheck.warnings(format.isEscaped() ? new HeaderLines() : header, format.isEscaped() ? new DecorationLines() : decorations)
                .forEach(warning -> console.err().println("cairn: warning: " + name + ": " + warning));
        }
    }

    private boolean nextLine() {
        try {
            while (lines.lineNumber() < format.skip() && lines.next()) {
                readBytes += lines.length() + 1L;
            }
            final boolean isThere = lines.next();
            if (!isThere && cells != null && !cells.isRowComplete()) {
                formatError = "line " + rowStart + " has an unterminated quote; use --cells=none if the quote is part of the data";
            }
            return isThere;
        } catch (final IOException ex) {
            // Only record the error here, so that the lines already sent are still awaited and reported.
            formatError = ex.getMessage() == null ? "cannot be read on" : ex.getMessage();
            return false;
        } finally {
            console.interruption().deferExit(true);
        }
    }

    private int putLine(final KvTarget node, final AsyncKeyValue client, final int valueBytesMax) {
        final int start = lines.offset();
        final int length = lines.length();
        readBytes += length + 1L;
        final boolean isWithinRow = cells != null && !cells.isRowComplete();
        final boolean isEmptyLine = length == 0 || format.input().isText() && isBlank(lines.buffer(), start, length);
        if (!isWithinRow && isEmptyLine) {
            return ApplyStatus.OK;
        }
        if (cells != null) {
            return putCells(node, client, valueBytesMax);
        }
        line.wrap(lines.buffer(), start, length);
        int keyLength = 0;
        while (keyLength < length && line.getByte(keyLength) != '\t') {
            keyLength++;
        }
        final int valueOffset = Math.min(length, keyLength + 1);
        if (KvLimits.checkKeyLength(keyLength) == ApplyStatus.OK && format.input().isText()) {
            formatError = formatCheck.checkLine(keyLength);
            if (formatError != null) {
                return AMBIGUOUS_LINE;
            }
        }
        return format.isEscaped() ? putEscaped(node, client, start, keyLength, valueOffset, valueBytesMax) :
            put(node, client, line, 0, keyLength, line, valueOffset, length - valueOffset, valueBytesMax);
    }

    /**
     * Returns true for a spreadsheet's empty row, which has only spaces and tabs. Spaces followed by a tab are not blank, because a scan prints a key
     * of spaces that way.
     */
    private static boolean isBlank(final byte[] buffer, final int start, final int length) {
        boolean hasTab = false;
        for (int i = start; i < start + length; i++) {
            if (buffer[i] != ' ' && buffer[i] != '\t') {
                return false;
            }
            hasTab |= buffer[i] == '\t';
        }
        return !hasTab || buffer[start] == '\t';
    }

    private int putCells(final KvTarget node, final AsyncKeyValue client, final int valueBytesMax) {
        rowStart = cells.isRowComplete() ? lines.lineNumber() : rowStart;
        if (!cells.add(lines.buffer(), lines.offset(), lines.length()) || cells.count() == 0) {
            return ApplyStatus.OK;
        }
        if (cells.count() > 2) {
            formatError = "there are " + cells.count() + " cells, but only two can be loaded, a key and its value; remove the others";
            return AMBIGUOUS_LINE;
        }
        final byte[] key = cells.get(0);
        final byte[] value = cells.get(1);
        if (!Escapes.isUtf8(key) || !Escapes.isUtf8(value)) {
            formatError = "'" + Escapes.toEscapedString(
                key) + "' or its value is not valid UTF-8; specify its encoding, such as --charset=windows-1252";
            return AMBIGUOUS_LINE;
        }
        line.wrap(key);
        field.wrap(value);
        return put(node, client, line, 0, key.length, field, 0, value.length, valueBytesMax);
    }

    private int putEscaped(
        final KvTarget node, final AsyncKeyValue client, final int start, final int keyLength, final int valueOffset, final int valueBytesMax) {
        try {
            final byte[] key = Escapes.unescape(lines.buffer(), start, keyLength);
            final byte[] value = Escapes.unescape(lines.buffer(), start + valueOffset, lines.length() - valueOffset);
            line.wrap(key);
            field.wrap(value);
            return put(node, client, line, 0, key.length, field, 0, value.length, valueBytesMax);
        } catch (final IllegalArgumentException ex) {
            throw new CliFailure(name + ": line " + lines.lineNumber() + ": " + ex.getMessage());
        }
    }

    private int put(
        final KvTarget node,
        final AsyncKeyValue client,
        final UnsafeBuffer key,
        final int keyOffset,
        final int keyLength,
        final UnsafeBuffer value,
        final int valueOffset,
        final int valueLength,
        final int valueBytesMax) {
        final int problem = KvLimits.checkKeyLength(keyLength);
        if (problem != ApplyStatus.OK || valueLength > valueBytesMax) {
            return problem != ApplyStatus.OK ? problem : ApplyStatus.VALUE_TOO_LONG;
        }
        header.add(lines.lineNumber(), keyBytes.wrap(key, keyOffset, keyLength), valueBytes.wrap(value, valueOffset, valueLength));
        decorations.add(lines.lineNumber(), keyBytes);
        while (rejectedStatus == 0) {
            final long correlationId = client.put(tableId, keyBytes, valueBytes, ttlMs);
            if (correlationId >= 0) {
                onSent(lines.lineNumber(), correlationId);
                if (sentCount % POLL_INTERVAL == 0) {
                    poll(client);
                }
                return ApplyStatus.OK;
            }
            if (correlationId != ReplyStatus.BACK_PRESSURED) {
                return (int)correlationId;
            }
            await(node, client);
        }
        return ApplyStatus.OK;
    }

    /** Records the line number of a put that was sent. Successful replies arrive in the same order. */
    private void onSent(final long number, final long correlationId) {
        if (sentCount - answeredCount == lineNumbers.length) {
            lineNumbers = grow(lineNumbers);
            correlationIds = grow(correlationIds);
        }
        lineNumbers[slot(sentCount)] = number;
        correlationIds[slot(sentCount)] = correlationId;
        sentCount++;
    }

    private long[] grow(final long[] ring) {
        final long[] wider = new long[ring.length * 2];
        for (long i = answeredCount; i < sentCount; i++) {
            wider[(int)(i & wider.length - 1)] = ring[(int)(i & ring.length - 1)];
        }
        return wider;
    }

    private int slot(final long sequence) {
        return (int)(sequence & lineNumbers.length - 1);
    }

    private int poll(final AsyncKeyValue client) {
        final int count = client.poll(this, POLL_LIMIT);
        if (ackedCount - reportedCount >= REPORT_LINES || count == 0) {
            report(false);
        }
        return count;
    }

    private void await(final KvTarget node, final AsyncKeyValue client) {
        if (poll(client) > 0) {
            backoff.reset();
            progress(System.nanoTime(), false);
            return;
        }
        if (!node.isServing() && client.poll(this, POLL_LIMIT) == 0) {
            report(true);
            throw new CliFailure(name + ": stopped after line " + ackedCount + ": " + node.stopReason());
        }
        backoff.idle();
    }

    /**
     * Counts a reply. A rejection can overtake the replies to earlier lines, so only lines before the first rejected one count as loaded, even if
     * later ones took effect.
     */
    @Override
    public void onReply(
        final long correlationId, final int status, final long index, final DirectBuffer buffer, final int offset, final int length) {
        for (long i = answeredCount; status < 0 && i < sentCount; i++) {
            if (correlationIds[slot(i)] == correlationId) {
                if (lineNumbers[slot(i)] < rejectedLine) {
                    rejectedLine = lineNumbers[slot(i)];
                    rejectedStatus = status;
                }
                correlationIds[slot(i)] = REJECTED;
                break;
            }
        }
        if (status >= 0) {
            skipRejected();
            final long number = lineNumbers[slot(answeredCount++)];
            ackedCount = number < rejectedLine ? number : ackedCount;
        }
        skipRejected();
    }

    private void skipRejected() {
        while (answeredCount < sentCount && correlationIds[slot(answeredCount)] == REJECTED) {
            answeredCount++;
        }
    }

    private void report(final boolean isLast) {
        final boolean isReportDue = ackedCount > reportedCount || isLast && ackedCount == 0;
        if (!isJson && isReportDue) {
            reportedCount = ackedCount;
            console.printLine("acked " + ackedCount);
            if (console.hasOutputFailed()) {
                throw new CliFailure("standard output: " + console.outputError() + "; the first " + ackedCount + " lines are loaded");
            }
        }
    }

    private void progress(final long nowNs, final boolean isLast) {
        if (!console.showsProgress() || !isLast && nowNs - progressNs < PROGRESS_INTERVAL_NS) {
            return;
        }
        final long sinceNs = isLast ? startNs : progressNs;
        final double rate = (ackedCount - (isLast ? 0 : progressAcked)) * 1e9 / Math.max(1, nowNs - sinceNs);
        final String share = fileBytes == 0 ? "" : String.format(Locale.ROOT, " %3d%%", Math.min(100, readBytes * 100 / fileBytes));
        console.err().print(String.format(Locale.ROOT, "\r%,d lines%s  %,.0f/s %s", ackedCount, share, rate, isLast ? "\n" : ""));
        console.err().flush();
        progressNs = nowNs;
        progressAcked = ackedCount;
    }

    @Override
    public void close() {
        try {
            lines.close();
        } catch (final IOException ex) {
            throw new UncheckedIOException(ex);
        }
    }
}
