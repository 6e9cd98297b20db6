package io.cairn.engine.cli.kv;

import io.cairn.engine.StorageEngine;
import io.cairn.engine.cli.command.Arguments;
import io.cairn.engine.cli.command.CliFailure;
import io.cairn.engine.cli.command.Console;
import io.cairn.engine.cli.command.Escapes;
import io.cairn.engine.cli.command.Json;
import io.cairn.engine.cli.store.KvSource;
import io.cairn.engine.cli.store.KvTarget;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyHandler;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.versions.Version;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.KeyValueCommands;
import io.cairn.fsm.KeyValueReplies;
import io.cairn.fsm.key.RangeBounds;
import io.cairn.fsm.lease.LeaseCommands;
import io.cairn.fsm.lease.LeaseListing;
import org.agrona.DirectBuffer;
import org.agrona.ExpandableArrayBuffer;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.UnsafeBuffer;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * Implements the {@code cairn kv} commands that perform a single operation and print its result. Not thread-safe.
 *
 * <p>They need no session of their own, because this process submits each command once and nothing resends it after a crash. A cluster client may
 * retry internally, and has its own session for that.
 */
final class KvCommands implements ReplyHandler {
    private static final int FLUSH_BYTES = 32 * 1024;

    /**
     * How keys and values are parsed and printed.
     *
     * @param isJson whether to print the result as one JSON document.
     * @param isEscaped whether keys and values use the escape sequences of {@code kv batch}.
     */
    record Format(boolean isJson, boolean isEscaped) {
        /** Returns the bytes of a key or value that was given as an argument. */
        byte[] bytes(final String text) {
            final byte[] given = Arguments.encode(text);
            try {
                return isEscaped ? Escapes.unescape(given, 0, given.length) : given;
            } catch (final IllegalArgumentException ex) {
                throw new CliFailure(ex.getMessage());
            }
        }
    }

    private final KvSource source;
    /** The same store, or null if it is read-only. Only {@link #get} and {@link #scan} work then. */
    private final KvTarget node;
    private final int tableId;
    private final Console console;
    private final IdleStrategy backoff = KvTarget.newIdleStrategy();
    private final Format format;
    private final KeyValueCommands encoder = new KeyValueCommands();
    private final KeyValueReplies replies = new KeyValueReplies();
    private final ExpandableArrayBuffer scratch = new ExpandableArrayBuffer(1024);
    private final Bytes bytes = new Bytes();
    private boolean isAnswered;
    private int status;
    private long index;
    private byte[] body;

    KvCommands(final KvSource source, final int tableId, final Console console, final Format format) {
        this.source = source;
        node = source instanceof KvTarget target ? target : null;
        this.tableId = tableId;
        this.console = console;
        this.format = format;
    }

    void put(final String keyText, final byte[] valueBytes, final long ttlMs) {
        final UnsafeBuffer key = key(keyText);
        final UnsafeBuffer value = new UnsafeBuffer(valueBytes);
        call(client -> client.put(tableId, BatchLine.bytes(key), BatchLine.bytes(value), ttlMs));
        printIndex();
    }

    void delete(final String keyText) {
        final UnsafeBuffer key = key(keyText);
        call(client -> client.delete(tableId, key, 0, key.capacity()));
        printIndex();
    }

    /** Deletes the rows of a range in one command, and prints their number. */
    void deleteRange(final KeyRange range) {
        final byte[] from = Arrays.compareUnsigned(range.prefix(), range.from()) > 0 ? range.prefix() : range.from();
        final byte[] to = Stream.of(RangeBounds.prefixEnd(range.prefix()), range.to()).filter(bound -> bound.length > 0)
            .min(Arrays::compareUnsigned).orElse(range.to());
        call(client -> client.deleteRange(
            tableId, BatchLine.bytes(new UnsafeBuffer(from)), BatchLine.bytes(new UnsafeBuffer(to)), Integer.MAX_VALUE));
        final long removed = replies.wrap(new UnsafeBuffer(body), 0, body.length).removed();
        console.printLine(format.isJson() ? new Json().object().put("removed", removed).put("index", index).endObject().toString() :
            "OK index=" + index + " removed=" + removed);
    }

    /** Ends a lease, and waits until its keys are gone. */
    void revoke(final long leaseId) {
        final UnsafeBuffer command = new UnsafeBuffer(LeaseCommands.revoke(leaseId));
        try (AsyncKeyValue client = node.newClient()) {
            call(client, to -> to.command(command, 0, command.capacity()));
            if (status != ApplyStatus.OK) {
                throw new CliFailure("no such lease: " + Long.toHexString(leaseId) + "; 'cairn kv leases' lists them");
            }
            final LeaseListing listing = new LeaseListing(query -> {
                call(client, to -> to.query(new UnsafeBuffer(query), 0, query.length));
                return body;
            });
            final long deadlineNs = System.nanoTime() + node.timeoutNs();
            while (listing.find(leaseId) != null) {
                await(client, deadlineNs, "the lease has ended, but its keys are still being deleted; 'cairn kv leases' counts them");
            }
        }
        printIndex();
    }

    private void printIndex() {
        console.printLine(format.isJson() ? new Json().object().put("index", index).endObject().toString() : "OK index=" + index);
    }

    void get(final String keyText, final String tableName) {
        final UnsafeBuffer key = key(keyText);
        if (node == null) {
            query(encoder.encodeGet(scratch, 0, tableId, key, 0, key.capacity()));
        } else {
            call(client -> client.get(tableId, key, 0, key.capacity()));
        }
        if (status == ApplyStatus.NOT_FOUND) {
            throw new CliFailure("no such key: " + Escapes.toEscapedString(key.byteArray()) +
                KeyHint.of(source, tableName, tableId, key.byteArray(), format.isEscaped()));
        }
        final byte[] value = replies.wrap(new UnsafeBuffer(body), 0, body.length).value(bytes).toArray();
        if (format.isJson()) {
            final Json json = new Json().object();
            putBytes(json, "value", value);
            console.printLine(json.put("index", index).endObject().toString());
        } else {
            final ByteArrayOutputStream line = new ByteArrayOutputStream(value.length + 1);
            append(line, value);
            line.write('\n');
            print(line);
        }
    }

    void increment(final String keyText, final long delta) {
        final UnsafeBuffer key = key(keyText);
        final int length = encoder.encodeIncrement(scratch, 0, tableId, key, 0, key.capacity(), delta);
        call(client -> client.command(scratch, 0, length));
        final long sum = replies.wrap(new UnsafeBuffer(body), 0, body.length).number();
        console.printLine(format.isJson() ? new Json().object().put("value", sum).put("index", index).endObject().toString() : Long.toString(sum));
    }

    void compareAndSet(final String keyText, final String expectedText, final String valueText, final long ttlMs) {
        final UnsafeBuffer key = key(keyText);
        final UnsafeBuffer expected = new UnsafeBuffer(format.bytes(expectedText));
        final UnsafeBuffer value = new UnsafeBuffer(format.bytes(valueText));
        final int length = encoder.encodeCompareAndSet(
            scratch, 0, tableId, BatchLine.bytes(key), BatchLine.bytes(expected), BatchLine.bytes(value), ttlMs);
        call(client -> client.command(scratch, 0, length));
        final boolean isSet = status == ApplyStatus.OK;
        console.printLine(format.isJson() ? new Json().object().put("set", isSet).put("index", index).endObject().toString() :
            (isSet ? "OK index=" : "NO index=") + index);
        if (!isSet) {
            throw new CliFailure("nothing changed: " + Escapes.toEscapedString(key.byteArray()) + " does not have the value OLD");
        }
    }

    void scan(final KeyRange range, final long limit, final boolean isKeysOnly) {
        final ByteArrayOutputStream lines = new ByteArrayOutputStream(FLUSH_BYTES * 2);
        final Json json = format.isJson() ? new Json().object().array("rows") : null;
        final long[] rows = {0};
        final KvSource.Scanned state = source.scan(tableId, range, (key, value) -> {
            if (console.interruption().isRequested()) {
                throw new CliFailure("interrupted");
            }
            rows[0]++;
            if (json == null) {
                if (!format.isEscaped()) {
                    requirePlainLine(key, isKeysOnly ? null : value);
                }
                append(lines, key);
                if (!isKeysOnly) {
                    lines.write('\t');
                    append(lines, value);
                }
                lines.write('\n');
                if (lines.size() >= FLUSH_BYTES) {
                    print(lines);
                }
            } else {
                json.object();
                putBytes(json, "key", key);
                if (!isKeysOnly) {
                    putBytes(json, "value", value);
                }
                json.endObject();
            }
            return rows[0] < limit && !console.hasOutputFailed();
        });
        if (json != null) {
            json.endArray().put("count", rows[0]);
            if (state.position() != null) {
                json.put("position", state.position().toString());
            }
            console.printLine(json.put("index", state.index()).endObject().toString());
        }
        print(lines);
    }

    /**
     * Refuses a row whose line {@code kv load} would read as other rows. A carriage return at its end would be taken for part of the line ending.
     *
     * @param value null if only the key is printed.
     */
    private static void requirePlainLine(final byte[] key, final byte[] value) {
        final byte[] last = value == null ? key : value;
        final boolean hasBreak = contains(key, '\n') || contains(last, '\n') || last.length > 0 && last[last.length - 1] == '\r';
        final String problem = hasBreak ? "has a line break" : contains(key, '\t') ? "has a tab in its key" :
            LineInput.beginsWithMark(key) ? "begins like a byte-order mark or gzip data" : null;
        if (problem != null) {
            throw new CliFailure("the row '" + Escapes.abbreviate(key, 0, key.length) + "' " + problem +
                ", so its line would be read as other rows; use --escaped or --json");
        }
    }

    private static boolean contains(final byte[] field, final char wanted) {
        for (final byte each : field) {
            if (each == wanted) {
                return true;
            }
        }
        return false;
    }

    void digest(final boolean all) {
        final StorageEngine.Digest digest = node.digest(all);
        final String value = String.format("%016x", digest.value());
        console.printLine(format.isJson() ? new Json().object().put("index", digest.index()).put("digest", value).endObject().toString() :
            "index=" + digest.index() + " digest=" + value);
    }

    private UnsafeBuffer key(final String text) {
        final byte[] key = format.bytes(text);
        final int problem = KvTarget.checkKeyLength(key.length);
        if (problem != ApplyStatus.OK) {
            throw new KeyValueException(problem);
        }
        return new UnsafeBuffer(key);
    }

    private void append(final ByteArrayOutputStream target, final byte[] field) {
        if (format.isEscaped()) {
            Escapes.write(field, 0, field.length, target);
        } else {
            target.write(field, 0, field.length);
        }
    }

    /**
     * Writes bytes as a JSON string if they are valid UTF-8. Otherwise writes null, and the escaped bytes in a second field with the suffix
     * "Escaped".
     */
    static void putBytes(final Json json, final String name, final byte[] value) {
        json.put(name, Escapes.isUtf8(value) ? new String(value, StandardCharsets.UTF_8) : null);
        if (!Escapes.isUtf8(value)) {
            json.put(name + "Escaped", Escapes.toEscapedString(value));
        }
    }

    private void print(final ByteArrayOutputStream lines) {
        try {
            lines.writeTo(console.bytes());
            console.bytes().flush();
            lines.reset();
        } catch (final IOException ex) {
            throw new UncheckedIOException(ex);
        }
    }

    private void query(final int length) {
        try (Version version = source.version()) {
            final Version.Answer answer = version.query(Arrays.copyOf(scratch.byteArray(), length));
            onReply(0, answer.status(), version.index(), answer.body(), 0, answer.body().capacity());
        }
        if (status < 0) {
            throw new KeyValueException(status);
        }
    }

    private void call(final ToLongFunction<AsyncKeyValue> request) {
        try (AsyncKeyValue client = node.newClient()) {
            call(client, request);
        }
    }

    private void call(final AsyncKeyValue client, final ToLongFunction<AsyncKeyValue> request) {
        final long deadlineNs = System.nanoTime() + node.timeoutNs();
        while (true) {
            isAnswered = false;
            final long correlationId = request.applyAsLong(client);
            while (correlationId >= 0 && !isAnswered) {
                await(client, deadlineNs, "no answer in time, the outcome is unknown; check before retrying, or raise --timeout");
            }
            status = correlationId < 0 ? (int)correlationId : status;
            if (status != ReplyStatus.NOT_LEADER && status != ReplyStatus.BACK_PRESSURED) {
                break;
            }
            await(client, deadlineNs, "the engine is busy, nothing was done; try again, or raise --timeout");
        }
        if (status < 0) {
            throw status == ReplyStatus.CLOSED ? new CliFailure(node.stopReason()) : new KeyValueException(status, client.explain(status));
        }
    }

    private void await(final AsyncKeyValue client, final long deadlineNs, final String late) {
        if (client.poll(this, 1) > 0) {
            backoff.reset();
            return;
        }
        if (!node.isServing()) {
            throw new CliFailure(node.stopReason());
        }
        if (System.nanoTime() - deadlineNs > 0) {
            throw new CliFailure(late);
        }
        backoff.idle();
    }

    @Override
    public void onReply(
        final long correlationId, final int replyStatus, final long replyIndex, final DirectBuffer buffer, final int offset, final int length) {
        isAnswered = true;
        status = replyStatus;
        index = replyIndex;
        body = new byte[length];
        buffer.getBytes(offset, body);
    }
}
