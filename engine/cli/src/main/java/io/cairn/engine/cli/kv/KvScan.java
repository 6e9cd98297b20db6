package io.cairn.engine.cli.kv;

import io.cairn.engine.cli.command.CliFailure;
import io.cairn.engine.cli.command.Console;
import io.cairn.engine.cli.command.Escapes;
import io.cairn.engine.cli.command.Json;
import io.cairn.engine.cli.store.KvSource;
import io.cairn.engine.cli.text.TableText;
import io.cairn.engine.cli.text.TextForm.Use;
import io.cairn.engine.client.KeyRange;

import java.io.ByteArrayOutputStream;

import static java.nio.charset.StandardCharsets.UTF_8;

/** Implements {@code cairn kv scan}, which prints each row as it is read. Not thread-safe. */
final class KvScan {
    private static final int FLUSH_BYTES = 32 * 1024;
    private static final byte[] NOTHING = new byte[0];

    private final TableText text;
    private final Console console;
    private final boolean isEscaped;
    private final boolean isKeysOnly;
    private final boolean omitsExpiry;
    /** Null for lines. */
    private final Json json;
    private final ByteArrayOutputStream lines;
    private long rowCount;

    KvScan(
        final TableText text, final Console console, final boolean isJson, final boolean isEscaped, final boolean isKeysOnly,
        final boolean omitsExpiry) {
        this.text = text;
        this.console = console;
        lines = new LineBuffer(console);
        this.isEscaped = isEscaped;
        this.isKeysOnly = isKeysOnly;
        this.omitsExpiry = omitsExpiry;
        json = isJson ? new Json(console.out()).object().array("rows") : null;
    }

    void run(final KvSource source, final int tableId, final KeyRange range, final long limit) {
        final KvSource.Scanned state = source.scan(tableId, range, (key, value, storedExpiryMs) -> {
            if (console.interruption().isRequested()) {
                throw new CliFailure("interrupted");
            }
            final long expiryMs = isKeysOnly || omitsExpiry ? ExpiryColumn.NEVER : storedExpiryMs;
            if (json == null) {
                printLine(key, value, expiryMs);
            } else {
                printObject(key, value, expiryMs);
            }
            return ++rowCount < limit && !console.hasOutputFailed();
        });
        if (json == null) {
            console.printBytes(lines);
            return;
        }
        json.endArray().put("count", rowCount);
        if (state.position() != null) {
            json.put("position", state.position().toString());
        }
        json.put("index", state.index()).endObject().endLine();
    }

    private void printObject(final byte[] key, final byte[] value, final long expiryMs) {
        text.keys().put(json.object(), "key", key, Use.WHOLE);
        if (!isKeysOnly) {
            text.values().put(json, "value", value, Use.WHOLE);
            ExpiryColumn.put(expiryMs, json);
        }
        json.endObject();
    }

    private void printLine(final byte[] key, final byte[] value, final long expiryMs) {
        requirePlainLine(key, value);
        // A plain line has no place for an expiry, because the value is the rest of it. What a terminal shows is not loaded.
        if (expiryMs != ExpiryColumn.NEVER && !isEscaped && !console.isOutTerminal()) {
            throw refusal(key, "expires, so a load of its line would keep it for ever; use --escaped or --json, or else --omit-expiry");
        }
        text.keys().print(key, lines);
        if (!isKeysOnly) {
            lines.write('\t');
            text.values().print(value, lines);
            if (isEscaped) {
                ExpiryColumn.write(expiryMs, lines);
            }
        }
        lines.write('\n');
        if (lines.size() >= FLUSH_BYTES) {
            console.printBytes(lines);
        }
    }

    /** Refuses a row whose line {@code kv load} would read as other rows. A carriage return at its end would be taken for part of the line ending. */
    private void requirePlainLine(final byte[] key, final byte[] value) {
        final byte[] first = text.keys().isVerbatim() ? key : NOTHING;
        final byte[] last = isKeysOnly ? first : text.values().isVerbatim() ? value : NOTHING;
        final boolean hasBreak = contains(first, '\n') || contains(last, '\n') || last.length > 0 && last[last.length - 1] == '\r';
        final String problem = hasBreak ? "has a line break" : contains(first, '\t') ? "has a tab in its key" :
            LineInput.beginsWithMark(first) ? "begins like a byte-order mark or gzip data" : null;
        if (problem != null) {
            throw refusal(key, problem + ", so its line would be read as other rows; use --escaped or --json");
        }
    }

    private CliFailure refusal(final byte[] key, final String reason) {
        final byte[] shown = text.keys().isVerbatim() ? key : text.keys().field(key, Use.WHOLE).getBytes(UTF_8);
        return new CliFailure("the row '" + Escapes.abbreviate(shown, 0, shown.length) + "' " + reason);
    }

    private static boolean contains(final byte[] field, final char wanted) {
        for (final byte each : field) {
            if (each == wanted) {
                return true;
            }
        }
        return false;
    }
}
