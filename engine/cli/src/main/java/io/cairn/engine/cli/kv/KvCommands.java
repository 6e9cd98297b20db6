package io.cairn.engine.cli.kv;

import io.cairn.engine.StorageEngine;
import io.cairn.engine.cli.command.Arguments;
import io.cairn.engine.cli.command.CliFailure;
import io.cairn.engine.cli.command.Console;
import io.cairn.engine.cli.command.Json;
import io.cairn.engine.cli.store.KvSource;
import io.cairn.engine.cli.store.KvTarget;
import io.cairn.engine.cli.text.TableText;
import io.cairn.engine.cli.text.TextForm;
import io.cairn.engine.cli.text.TextForm.Use;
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
import io.cairn.fsm.lease.LeaseCommands;
import io.cairn.fsm.lease.LeaseListing;
import org.agrona.DirectBuffer;
import org.agrona.ExpandableArrayBuffer;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.UnsafeBuffer;

import java.io.ByteArrayOutputStream;
import java.util.Arrays;
import java.util.function.Function;
import java.util.function.ToLongFunction;

/**
 * Implements the {@code cairn kv} commands that perform a single operation and print its result. Not thread-safe.
 *
 * <p>They need no session of their own, because this process submits each command once and nothing resends it after a crash. A cluster client may
 * retry internally, and has its own session for that.
 */
final class KvCommands implements ReplyHandler {
    private final KvSource source;
    /** The same store, or null if it is read-only. Only {@link #get} works then. */
    private final KvTarget node;
    private final int tableId;
    private final Console console;
    private final IdleStrategy backoff = KvTarget.newIdleStrategy();
    private final TableText text;
    private final boolean isJson;
    private final KeyValueCommands encoder = new KeyValueCommands();
    private final KeyValueReplies replies = new KeyValueReplies();
    private final ExpandableArrayBuffer scratch = new ExpandableArrayBuffer(1024);
    private final Bytes bytes = new Bytes();
    private boolean isAnswered;
    private int status;
    private long index;
    private byte[] body;

    KvCommands(final KvSource source, final int tableId, final TableText text, final Console console, final boolean isJson) {
        this.source = source;
        node = source instanceof KvTarget target ? target : null;
        this.tableId = tableId;
        this.console = console;
        this.text = text;
        this.isJson = isJson;
    }

    /** @param valueOf returns the stored bytes of the value, given the form of the table's values. */
    void put(final String keyText, final Function<TextForm, byte[]> valueOf, final long ttlMs) {
        final UnsafeBuffer key = key(keyText);
        final UnsafeBuffer value = new UnsafeBuffer(valueOf.apply(text.values()));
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
        final Bytes from = BatchLine.bytes(new UnsafeBuffer(range.lowerBound()));
        final Bytes to = BatchLine.bytes(new UnsafeBuffer(range.end()));
        call(client -> client.deleteRange(tableId, from, to, Integer.MAX_VALUE));
        final long removed = replies.wrap(new UnsafeBuffer(body), 0, body.length).removed();
        console.printLine(isJson ? new Json().object().put("removed", removed).put("index", index).endObject().toString() :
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
        console.printLine(isJson ? new Json().object().put("index", index).endObject().toString() : "OK index=" + index);
    }

    /** @param isRaw true to print the stored bytes of the value, and nothing else. */
    void get(final String keyText, final boolean isRaw) {
        final UnsafeBuffer key = key(keyText);
        if (node == null) {
            query(encoder.encodeGet(scratch, 0, tableId, key, 0, key.capacity()));
        } else {
            call(client -> client.get(tableId, key, 0, key.capacity()));
        }
        if (status == ApplyStatus.NOT_FOUND) {
            throw new CliFailure("no such key: " + text.keys().field(key.byteArray(), Use.WHOLE));
        }
        final byte[] value = replies.wrap(new UnsafeBuffer(body), 0, body.length).value(bytes).toArray();
        if (isJson) {
            final Json json = new Json().object();
            text.values().put(json, "value", value, Use.WHOLE);
            console.printLine(json.put("index", index).endObject().toString());
        } else {
            final ByteArrayOutputStream line = new LineBuffer(console);
            if (isRaw) {
                line.writeBytes(value);
            } else {
                text.values().print(value, line);
                line.write('\n');
            }
            console.printBytes(line);
        }
    }

    void increment(final String keyText, final long delta) {
        text.values().requireDecimal();
        final UnsafeBuffer key = key(keyText);
        final int length = encoder.encodeIncrement(scratch, 0, tableId, key, 0, key.capacity(), delta);
        call(client -> client.command(scratch, 0, length));
        final long sum = replies.wrap(new UnsafeBuffer(body), 0, body.length).number();
        console.printLine(isJson ? new Json().object().put("value", sum).put("index", index).endObject().toString() : Long.toString(sum));
    }

    void compareAndSet(final String keyText, final String expectedText, final String valueText, final long ttlMs) {
        final UnsafeBuffer key = key(keyText);
        final UnsafeBuffer expected = new UnsafeBuffer(parse(text.values(), expectedText));
        final UnsafeBuffer value = new UnsafeBuffer(parse(text.values(), valueText));
        final int length = encoder.encodeCompareAndSet(
            scratch, 0, tableId, BatchLine.bytes(key), BatchLine.bytes(expected), BatchLine.bytes(value), ttlMs);
        call(client -> client.command(scratch, 0, length));
        final boolean isSet = status == ApplyStatus.OK;
        console.printLine(isJson ? new Json().object().put("set", isSet).put("index", index).endObject().toString() :
            (isSet ? "OK index=" : "NO index=") + index);
        if (!isSet) {
            throw new CliFailure("nothing changed: " + text.keys().field(key.byteArray(), Use.WHOLE) + " does not have the value OLD");
        }
    }

    void digest(final boolean all) {
        final StorageEngine.Digest digest = source.digest(all);
        final String value = String.format("%016x", digest.value());
        console.printLine(isJson ? new Json().object().put("index", digest.index()).put("digest", value).endObject().toString() :
            "index=" + digest.index() + " digest=" + value);
    }

    /** Returns the stored bytes of a key or value that was given as an argument. */
    static byte[] parse(final TextForm form, final String argument) {
        return form.parse(Arguments.encode(argument), Use.WHOLE);
    }

    private UnsafeBuffer key(final String keyText) {
        final byte[] key = parse(text.keys(), keyText);
        final int problem = KvTarget.checkKeyLength(key.length);
        if (problem != ApplyStatus.OK) {
            throw new KeyValueException(problem);
        }
        return new UnsafeBuffer(key);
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
