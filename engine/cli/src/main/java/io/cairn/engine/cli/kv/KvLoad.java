package io.cairn.engine.cli.kv;

import io.cairn.engine.cli.command.CliFailure;
import io.cairn.engine.cli.command.Console;
import io.cairn.engine.cli.command.ErrorMessages;
import io.cairn.engine.cli.store.KvTarget;
import io.cairn.engine.cli.text.TableText;
import io.cairn.engine.cli.text.TextForm;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.KeyValueCommands;
import io.cairn.fsm.lease.LeaseRules;
import org.agrona.concurrent.UnsafeBuffer;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;

/** Implements {@code cairn kv load}. It passes the rows of a {@link RowReader} to a {@link LineWriter}. Not thread-safe. */
final class KvLoad {
    /**
     * The format of the input lines.
     *
     * @param isEscaped whether the lines use the escape sequences of {@code kv batch}.
     * @param cells the separator between key and value; null if {@code --cells} was not given.
     * @param skip the number of leading lines to skip.
     */
    record InputFormat(LineInput input, boolean isEscaped, Separator cells, long skip) {
        RowReader rows(final InputStream source) throws IOException {
            return cells != null && cells != Separator.NONE ? new CellRows(input.decode(source), cells, skip) :
                new TabRows(input.lines(source), isEscaped, cells == null && !isEscaped && input.isText(), skip);
        }
    }

    private final InputFile file;
    private final Console console;
    private final boolean isJson;
    private final InputFormat format;
    private final Conversion keys;
    private final Conversion values;
    private final long startMs = System.currentTimeMillis();
    /** The next two are set by {@link #run}. */
    private LineWriter writer;
    private LoadReport report;
    /** The last line that was put or skipped. */
    private long doneLine;
    private long expiredRows;
    private List<String> warnings = List.of();

    KvLoad(final InputFile file, final Console console, final boolean isJson, final InputFormat format, final TableText text) {
        this.file = file;
        this.console = console;
        this.isJson = isJson;
        this.format = format;
        keys = new Conversion(text.keys());
        values = new Conversion(text.values());
    }

    /**
     * Loads all lines into the table.
     *
     * @param ttlMs the time to live of each key, or {@code NO_EXPIRY}.
     * @param sorted null to load the lines in their order.
     */
    void run(final KvTarget node, final int tableId, final long ttlMs, final SortedLineWriter.Destination sorted) {
        report = new LoadReport(console, isJson, file.lengthBytes());
        try (LineWriter opened = sorted == null ? new OrderedLineWriter(file.name(), node, tableId, ttlMs, report) :
            new SortedLineWriter(file.name(), node, sorted, ttlMs, report, console)) {
            writer = opened;
            String problem = null;
            try {
                putAll(node.valueBytesMax(), ttlMs == KeyValueCommands.NO_EXPIRY);
            } catch (final IOException ex) {
                // The lines that were sent must still be awaited and reported.
                problem = LineInput.describe(ex);
            }
            finish(problem);
        }
        warnings.forEach(warning -> console.warn(file.name() + ": " + warning));
        if (expiredRows > 0) {
            console.warn(file.name() + ": " + expiredRows + " of the rows had expired, so their keys are absent; --ttl gives all rows a new time");
        }
        report.printSummary(doneLine, format.isEscaped());
    }

    /**
     * Puts rows until the input ends, a signal arrives or the store refuses one.
     *
     * @param keepsExpiry false if the time to live of the load replaces the expiry of a line.
     * @throws IOException if the row after {@link #doneLine} cannot be loaded.
     */
    private void putAll(final int valueBytesMax, final boolean keepsExpiry) throws IOException {
        final RowReader rows = format.rows(new Source());
        final Bytes key = new Bytes();
        final Bytes value = new Bytes();
        while (!console.interruption().isRequested() && next(rows, key, value)) {
            if (!key.isEmpty() || !value.isEmpty()) {
                final Bytes storedKey = keys.stored(key);
                final Bytes storedValue = values.stored(value);
                final int keyStatus = KvTarget.checkKeyLength(storedKey.length());
                if (keyStatus != ApplyStatus.OK || storedValue.length() > valueBytesMax) {
                    throw new IOException(ReplyStatus.explain(keyStatus != ApplyStatus.OK ? keyStatus : ApplyStatus.VALUE_TOO_LONG));
                }
                final long expiryMs = keepsExpiry ? checkExpiry(rows.expiryMs()) : ExpiryColumn.NEVER;
                report.onRow(key, value);
                if (!writer.put(rows.lineNumber(), storedKey, storedValue, expiryMs)) {
                    return;
                }
            }
            doneLine = rows.lineNumber();
        }
        warnings = rows.warnings();
    }

    private static boolean next(final RowReader rows, final Bytes key, final Bytes value) throws IOException {
        try {
            return rows.next(key, value);
        } catch (final OutOfMemoryError ex) {
            throw new IOException(ErrorMessages.describe(ex), ex);
        }
    }

    private long checkExpiry(final long expiryMs) throws IOException {
        if (LeaseRules.isId(expiryMs)) {
            throw new IOException("its key belongs to a lease, which cannot be copied; remove such lines, or give all rows a --ttl");
        }
        if (expiryMs <= startMs) {
            expiredRows++;
        }
        return expiryMs;
    }

    /**
     * Waits for the lines that were put. Throws unless they are all lines of the file.
     *
     * @param problem why the row after {@link #doneLine} cannot be loaded, or null.
     */
    private void finish(final String problem) {
        final LineWriter.Refusal refusal = writer.finish();
        report.printAcked(refusal != null ? refusal.ackedLine() : doneLine, true);
        if (refusal != null || problem != null) {
            final long line = refusal != null ? refusal.line() : doneLine + 1;
            throw new CliFailure(file.name() + ": line " + line + ": " + (refusal != null ? refusal.reason() : problem) +
                (refusal != null || doneLine > format.skip() ? "; the lines before it are loaded" : "; nothing is loaded"));
        }
        if (console.interruption().isRequested()) {
            throw new CliFailure(file.name() + ": interrupted; the first " + doneLine + " lines are loaded, load it again for the rest");
        }
    }

    /** Converts the keys, or the values, of the lines to their stored bytes. */
    private static final class Conversion {
        private final TextForm form;
        private final UnsafeBuffer buffer = new UnsafeBuffer(new byte[0]);
        private final Bytes stored = new Bytes();

        Conversion(final TextForm form) {
            this.form = form;
        }

        /** The result is valid until the next call. */
        Bytes stored(final Bytes text) throws IOException {
            if (form == TableText.BYTES.keys()) {
                return text;
            }
            try {
                buffer.wrap(form.parse(text.toArray(), TextForm.Use.WHOLE));
            } catch (final CliFailure ex) {
                throw new IOException(ex.getMessage(), ex);
            }
            return stored.wrap(buffer, 0, buffer.capacity());
        }
    }

    /** The file's bytes. While a pipe has none, the writer catches up, and a signal ends the process at once. */
    private final class Source extends FilterInputStream {
        Source() {
            super(file.stream());
        }

        @Override
        public int read(final byte[] target, final int offset, final int length) throws IOException {
            if (available() == 0) {
                writer.beforeBlocking();
                console.interruption().deferExit(false);
            }
            try {
                final int count = super.read(target, offset, length);
                report.onRead(Math.max(0, count));
                return count;
            } finally {
                console.interruption().deferExit(true);
            }
        }
    }
}
