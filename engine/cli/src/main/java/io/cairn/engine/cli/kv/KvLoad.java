package io.cairn.engine.cli.kv;

import io.cairn.engine.cli.command.Arguments;
import io.cairn.engine.cli.command.CliFailure;
import io.cairn.engine.cli.command.Console;
import io.cairn.engine.cli.command.Escapes;
import io.cairn.engine.cli.store.KvTarget;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Bytes;
import org.agrona.concurrent.UnsafeBuffer;

import java.io.FileInputStream;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Implements {@code cairn kv load}. It parses each line of a file, and passes its row to a {@link LineWriter}. Not thread-safe. */
final class KvLoad implements AutoCloseable {
    private static final int AMBIGUOUS_LINE = Integer.MIN_VALUE;
    /** The store has refused this line or an earlier one. */
    private static final int REFUSED = AMBIGUOUS_LINE + 1;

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
    private final SeparatorCheck separatorCheck;
    /** The next three are set by {@link #run}. */
    private LineWriter writer;
    private LoadProgress progress;
    private int valueBytesMax;
    private String formatError;
    private long rowStart;

    /**
     * Opens the input file. This happens before the data directory is opened, so a bad file name creates no directory.
     *
     * @param name the file's name, or {@code -} for standard input.
     */
    KvLoad(final String name, final Console console, final boolean isJson, final InputFormat format) {
        this.name = name;
        separatorCheck = new SeparatorCheck(format.cells());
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
     * @param ttlMs the time to live of each key; 0 for no expiry.
     * @param sorted null to load the lines in their order.
     */
    void run(final KvTarget node, final int tableId, final long ttlMs, final SortedLineWriter.Destination sorted) {
        valueBytesMax = node.valueBytesMax();
        progress = new LoadProgress(console, isJson, fileBytes);
        final long ackedCount;
        try (LineWriter opened = sorted == null ? new OrderedLineWriter(name, node, tableId, ttlMs, progress) :
            new SortedLineWriter(name, node, sorted, ttlMs, progress, console)) {
            writer = opened;
            lines.beforeWaiting(() -> {
                writer.beforeBlocking();
                // Let a signal end the process at once.
                console.interruption().deferExit(false);
            });
            int problem = ApplyStatus.OK;
            while (problem == ApplyStatus.OK && !console.interruption().isRequested() && nextLine()) {
                problem = putLine();
            }
            ackedCount = finish(problem);
        }
        printWarnings();
        progress.printSummary(ackedCount);
    }

    /**
     * Waits for the lines that were put, and returns their number. Throws unless they are all lines of the file.
     *
     * @param problem the status of the last line that was read.
     */
    private long finish(final int problem) {
        final LineWriter.Refusal refusal = writer.finish();
        // Unless a put was refused, the blank lines after the last one count as loaded too.
        final boolean isCut = cells != null && (problem != ApplyStatus.OK || !cells.isRowComplete());
        final long ackedCount = refusal != null ? refusal.ackedLine() : isCut ? rowStart - 1 :
            problem == ApplyStatus.OK ? lines.lineNumber() : lines.lineNumber() - 1;
        progress.printAcked(ackedCount, true);
        progress.showTotal(ackedCount);
        if (refusal != null || problem != ApplyStatus.OK) {
            final String reason = refusal != null ? refusal.reason() : problem == AMBIGUOUS_LINE ? formatError : ReplyStatus.explain(problem);
            final long number = refusal != null ? refusal.line() : lines.lineNumber();
            throw new CliFailure(name + ": line " + number + ": " + reason + "; the lines before it are loaded");
        }
        if (formatError != null) {
            throw new CliFailure(name + ": " + formatError + (ackedCount > 0 ? "; the first " + ackedCount + " lines are loaded" : ""));
        }
        if (console.interruption().isRequested()) {
            throw new CliFailure(name + ": interrupted; the first " + ackedCount + " lines are loaded, load it again for the rest");
        }
        return ackedCount;
    }

    private void printWarnings() {
        if (format.input().isText()) {
            formatCheck.warnings(format.isEscaped() ? new HeaderLines() : header, format.isEscaped() ? new DecorationLines() : decorations)
                .forEach(this::warn);
        }
        separatorCheck.warning().ifPresent(this::warn);
    }

    private void warn(final String warning) {
        console.err().println("cairn: warning: " + name + ": " + warning);
    }

    private boolean nextLine() {
        try {
            while (lines.lineNumber() < format.skip() && lines.next()) {
                progress.onRead(lines.length() + 1L);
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

    private int putLine() {
        final int start = lines.offset();
        final int length = lines.length();
        progress.onRead(length + 1L);
        final boolean isWithinRow = cells != null && !cells.isRowComplete();
        final boolean isEmptyLine = length == 0 || format.input().isText() && isBlank(lines.buffer(), start, length);
        if (!isWithinRow && isEmptyLine) {
            return ApplyStatus.OK;
        }
        if (cells != null) {
            return putCells();
        }
        line.wrap(lines.buffer(), start, length);
        int keyLength = 0;
        while (keyLength < length && line.getByte(keyLength) != '\t') {
            keyLength++;
        }
        final int valueOffset = Math.min(length, keyLength + 1);
        if (KvTarget.checkKeyLength(keyLength) == ApplyStatus.OK && format.input().isText()) {
            formatError = formatCheck.checkLine(keyLength);
            if (formatError != null) {
                return AMBIGUOUS_LINE;
            }
        }
        return format.isEscaped() ? putEscaped(start, keyLength, valueOffset) :
            put(keyBytes.wrap(line, 0, keyLength), valueBytes.wrap(line, valueOffset, length - valueOffset));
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

    private int putCells() {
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
        separatorCheck.onRow(cells, lines.lineNumber());
        return put(key, value);
    }

    private int putEscaped(final int start, final int keyLength, final int valueOffset) {
        try {
            final byte[] key = Escapes.unescape(lines.buffer(), start, keyLength);
            final byte[] value = Escapes.unescape(lines.buffer(), start + valueOffset, lines.length() - valueOffset);
            return put(key, value);
        } catch (final IllegalArgumentException ex) {
            formatError = ex.getMessage();
            return AMBIGUOUS_LINE;
        }
    }

    private int put(final Bytes key, final Bytes value) {
        final int problem = KvTarget.checkKeyLength(key.length());
        if (problem != ApplyStatus.OK || value.length() > valueBytesMax) {
            return problem != ApplyStatus.OK ? problem : ApplyStatus.VALUE_TOO_LONG;
        }
        header.add(lines.lineNumber(), key, value);
        decorations.add(lines.lineNumber(), key);
        return writer.put(lines.lineNumber(), key, value) ? ApplyStatus.OK : REFUSED;
    }

    private int put(final byte[] key, final byte[] value) {
        line.wrap(key);
        field.wrap(value);
        return put(keyBytes.wrap(line, 0, key.length), valueBytes.wrap(field, 0, value.length));
    }

    @Override
    public void close() throws IOException {
        lines.close();
    }
}
