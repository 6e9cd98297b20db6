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
    private static final long REFUSED = -1;
    private static final int UNCLEAR = Integer.MIN_VALUE;
    private static final int REPORT_LINES = 500;
    private static final int POLL_LIMIT = 250;
    private static final int POLL_INTERVAL = 64;
    private static final long PROGRESS_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(500);

    /**
     * The format of the input lines.
     *
     * @param escaped whether the lines use the escape sequences of {@code kv batch}.
     * @param cells the separator between key and value; null if {@code --cells} was not given.
     * @param skip the number of leading lines to skip.
     */
    record Form(LineInput input, boolean escaped, Cells.Separator cells, long skip) {
    }

    private final String name;
    private final Console console;
    private final IdleStrategy backoff = KvTarget.newIdleStrategy();
    private final boolean json;
    private final Form form;
    private final Cells cells;
    private final ByteLines lines;
    private final LineDoubts doubts;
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
    private long sent;
    private long answered;
    private long acked;
    private long reported;
    private long readBytes;
    private int refusal;
    private String objection;
    private long rowStart;
    private long refusedLine = Long.MAX_VALUE;
    private long startNs;
    private long progressNs;
    private long progressAcked;

    /**
     * Opens the input file. This happens before the data directory is opened, so a bad file name creates no directory.
     *
     * @param name the file's name, or {@code -} for standard input.
     */
    KvLoad(final String name, final Console console, final boolean json, final Form form) {
        this.name = name;
        this.console = console;
        this.json = json;
        this.form = form;
        this.cells = form.cells() == null || form.cells() == Cells.Separator.NONE ? null : new Cells(form.cells());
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
        lines = form.input().lines(source);
        doubts = new LineDoubts(lines, form.escaped(), form.cells() == null);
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
            lines.beforeWaiting(() -> settle(node, client));
            int problem = ApplyStatus.OK;
            while (problem == ApplyStatus.OK && refusal == 0 && !console.interruption().isRequested() && nextLine()) {
                problem = putLine(node, client, valueBytesMax);
            }
            while (answered < sent) {
                await(node, client);
            }
            if (refusal == 0) {
                // All puts succeeded, so the blank lines after the last put count as loaded too.
                final boolean isCut = cells != null && (problem != ApplyStatus.OK || !cells.isWhole());
                acked = isCut ? rowStart - 1 : problem == ApplyStatus.OK ? lines.number() : lines.number() - 1;
            }
            report(true);
            progress(System.nanoTime(), true);
            if (problem != ApplyStatus.OK || refusal != 0) {
                final int status = problem == ApplyStatus.OK ? refusal : problem;
                final long number = problem == ApplyStatus.OK ? refusedLine : lines.number();
                final String reason = status == UNCLEAR ? objection : client.explain(status);
                throw new CliFailure(name + ": line " + number + ": " + reason + "; the lines before it are loaded");
            }
            if (objection != null) {
                throw new CliFailure(name + ": " + objection + (acked > 0 ? "; the first " + acked + " lines are loaded" : ""));
            }
            if (console.interruption().isRequested()) {
                throw new CliFailure(name + ": interrupted; the first " + acked + " lines are loaded, load it again for the rest");
            }
            remark();
        }
        if (json) {
            final double seconds = (System.nanoTime() - startNs) / 1e9;
            console.answer(new Json().object().put("acked", acked).put("seconds", seconds).put("linesPerSecond", acked / seconds)
                .endObject().toString());
        }
    }

    /**
     * Runs before blocking for input. Waits for all replies and reports progress, because more input may never come, and lets a signal end the
     * process at once.
     */
    private void settle(final KvTarget node, final AsyncKeyValue client) {
        while (answered < sent) {
            await(node, client);
        }
        report(false);
        console.interruption().hold(false);
    }

    private void remark() {
        if (form.input().isText()) {
            doubts.remarks(form.escaped() ? new HeaderLines() : header, form.escaped() ? new DecorationLines() : decorations)
                .forEach(remark -> console.err().println("cairn: warning: " + name + ": " + remark));
        }
    }

    private boolean nextLine() {
        try {
            while (lines.number() < form.skip() && lines.next()) {
                readBytes += lines.length() + 1L;
            }
            final boolean isThere = lines.next();
            if (!isThere && cells != null && !cells.isWhole()) {
                objection = "line " + rowStart + " has an unterminated quote; use --cells=none if the quote is part of the data";
            }
            return isThere;
        } catch (final IOException ex) {
            // Only record the error here, so that the lines already sent are still awaited and reported.
            objection = ex.getMessage() == null ? "cannot be read on" : ex.getMessage();
            return false;
        } finally {
            console.interruption().hold(true);
        }
    }

    private int putLine(final KvTarget node, final AsyncKeyValue client, final int valueBytesMax) {
        final int start = lines.offset();
        final int length = lines.length();
        readBytes += length + 1L;
        final boolean isWithinRow = cells != null && !cells.isWhole();
        final boolean isEmptyLine = length == 0 || form.input().isText() && isBlank(lines.buffer(), start, length);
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
        if (KvLimits.ofKey(keyLength) == ApplyStatus.OK && form.input().isText()) {
            objection = doubts.objection(keyLength);
            if (objection != null) {
                return UNCLEAR;
            }
        }
        return form.escaped() ? putEscaped(node, client, start, keyLength, valueOffset, valueBytesMax) :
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
        rowStart = cells.isWhole() ? lines.number() : rowStart;
        if (!cells.add(lines.buffer(), lines.offset(), lines.length()) || cells.count() == 0) {
            return ApplyStatus.OK;
        }
        if (cells.count() > 2) {
            objection = "there are " + cells.count() + " cells, but only two can be loaded, a key and its value; remove the others";
            return UNCLEAR;
        }
        final byte[] key = cells.get(0);
        final byte[] value = cells.get(1);
        if (!Escapes.isUtf8(key) || !Escapes.isUtf8(value)) {
            objection = "'" + Escapes.text(key) + "' or its value is not valid UTF-8; specify its encoding, such as --charset=windows-1252";
            return UNCLEAR;
        }
        line.wrap(key);
        field.wrap(value);
        return put(node, client, line, 0, key.length, field, 0, value.length, valueBytesMax);
    }

    private int putEscaped(
        final KvTarget node, final AsyncKeyValue client, final int start, final int keyLength, final int valueOffset, final int valueBytesMax) {
        try {
            final byte[] key = Escapes.read(lines.buffer(), start, keyLength);
            final byte[] value = Escapes.read(lines.buffer(), start + valueOffset, lines.length() - valueOffset);
            line.wrap(key);
            field.wrap(value);
            return put(node, client, line, 0, key.length, field, 0, value.length, valueBytesMax);
        } catch (final IllegalArgumentException ex) {
            throw new CliFailure(name + ": line " + lines.number() + ": " + ex.getMessage());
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
        final int problem = KvLimits.ofKey(keyLength);
        if (problem != ApplyStatus.OK || valueLength > valueBytesMax) {
            return problem != ApplyStatus.OK ? problem : ApplyStatus.VALUE_TOO_LONG;
        }
        header.add(lines.number(), keyBytes.wrap(key, keyOffset, keyLength), valueBytes.wrap(value, valueOffset, valueLength));
        decorations.add(lines.number(), keyBytes);
        while (refusal == 0) {
            final long correlationId = client.put(tableId, keyBytes, valueBytes, ttlMs);
            if (correlationId >= 0) {
                sent(lines.number(), correlationId);
                if (sent % POLL_INTERVAL == 0) {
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
    private void sent(final long number, final long correlationId) {
        if (sent - answered == lineNumbers.length) {
            lineNumbers = wider(lineNumbers);
            correlationIds = wider(correlationIds);
        }
        lineNumbers[slot(sent)] = number;
        correlationIds[slot(sent)] = correlationId;
        sent++;
    }

    private long[] wider(final long[] ring) {
        final long[] wider = new long[ring.length * 2];
        for (long i = answered; i < sent; i++) {
            wider[(int)(i & wider.length - 1)] = ring[(int)(i & ring.length - 1)];
        }
        return wider;
    }

    private int slot(final long sequence) {
        return (int)(sequence & lineNumbers.length - 1);
    }

    private int poll(final AsyncKeyValue client) {
        final int count = client.poll(this, POLL_LIMIT);
        if (acked - reported >= REPORT_LINES || count == 0) {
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
            throw new CliFailure(name + ": stopped after line " + acked + ": " + node.reasonOfEnd());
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
        for (long i = answered; status < 0 && i < sent; i++) {
            if (correlationIds[slot(i)] == correlationId) {
                if (lineNumbers[slot(i)] < refusedLine) {
                    refusedLine = lineNumbers[slot(i)];
                    refusal = status;
                }
                correlationIds[slot(i)] = REFUSED;
                break;
            }
        }
        if (status >= 0) {
            skipRefused();
            final long number = lineNumbers[slot(answered++)];
            acked = number < refusedLine ? number : acked;
        }
        skipRefused();
    }

    private void skipRefused() {
        while (answered < sent && correlationIds[slot(answered)] == REFUSED) {
            answered++;
        }
    }

    private void report(final boolean isLast) {
        final boolean isReportDue = acked > reported || isLast && acked == 0;
        if (!json && isReportDue) {
            reported = acked;
            console.answer("acked " + acked);
            if (console.isGone()) {
                throw new CliFailure("standard output: " + console.lost() + "; the first " + acked + " lines are loaded");
            }
        }
    }

    private void progress(final long nowNs, final boolean isLast) {
        if (!console.showsProgress() || !isLast && nowNs - progressNs < PROGRESS_INTERVAL_NS) {
            return;
        }
        final long sinceNs = isLast ? startNs : progressNs;
        final double rate = (acked - (isLast ? 0 : progressAcked)) * 1e9 / Math.max(1, nowNs - sinceNs);
        final String share = fileBytes == 0 ? "" : String.format(Locale.ROOT, " %3d%%", Math.min(100, readBytes * 100 / fileBytes));
        console.err().print(String.format(Locale.ROOT, "\r%,d lines%s  %,.0f/s %s", acked, share, rate, isLast ? "\n" : ""));
        console.err().flush();
        progressNs = nowNs;
        progressAcked = acked;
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
