package io.cairn.engine.cli.kv;

import io.cairn.engine.cli.command.CliFailure;
import io.cairn.engine.cli.command.Escapes;
import io.cairn.engine.cli.store.KvTarget;
import io.cairn.engine.cli.text.TableText;
import io.cairn.engine.cli.text.TextForm.Use;
import io.cairn.engine.client.KeyValueTable.Page;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.embedded.pinned.RowReplies;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.KeyValueCommands;
import io.cairn.fsm.KeyValueReplies;
import io.cairn.fsm.ScanRange;
import org.agrona.DirectBuffer;
import org.agrona.ExpandableArrayBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;

import static io.cairn.fsm.KeyValueCommands.NO_EXPIRY;

/** One input line of {@code kv batch}, with its encoded request, its progress and its response. Used only by the thread that runs the batch. */
final class BatchLine {
    /** The progress of a line's request. */
    enum State {
        QUEUED, SENT, ANSWERED
    }

    /** The operation that a line requests, with its minimum and maximum number of arguments. */
    enum Verb {
        PUT(true, 2, 2), GET(false, 1, 1), DELETE(true, 1, 1), CAS(true, 3, 3), INCR(true, 1, 2), SCAN(false, 1, 2), NONE(false, 0, 0);

        private final boolean isWrite;
        private final int argumentsMin;
        private final int argumentsMax;

        Verb(final boolean isWrite, final int argumentsMin, final int argumentsMax) {
            this.isWrite = isWrite;
            this.argumentsMin = argumentsMin;
            this.argumentsMax = argumentsMax;
        }
    }

    private static final Map<String, Verb> VERBS = Map.of(
        "put", Verb.PUT, "get", Verb.GET, "del", Verb.DELETE, "delete", Verb.DELETE, "cas", Verb.CAS, "incr", Verb.INCR, "scan", Verb.SCAN);
    private static final int TABLE = KeyValueCommands.DEFAULT_TABLE;
    private static final int NO_TABLE = Integer.MAX_VALUE;
    private static final KeyValueCommands ENCODER = new KeyValueCommands();
    private static final KeyValueReplies REPLIES = new KeyValueReplies();

    private final Verb verb;
    private final TableText text;
    private final int inputBytes;
    private final ExpandableArrayBuffer request = new ExpandableArrayBuffer(128);
    private final ByteArrayOutputStream output = new ByteArrayOutputStream(64);
    private int requestLength;
    private byte[] prefix;
    private int rowsMax;
    /** True if the line is a scan whose rows exceed one reply. */
    private boolean isLongScan;
    private State state = State.QUEUED;
    private boolean isSequenceOnly;
    private boolean isInvalid;
    private boolean isFailure;
    /** True if the session has another command under this line's sequence number, and the no-op is sent to see whether it is that one. */
    private boolean isMismatched;
    private long sequenceNumber;
    private long sentNs;

    private BatchLine(final Verb verb, final TableText text, final int inputBytes) {
        this.verb = verb;
        this.text = text;
        this.inputBytes = inputBytes;
    }

    /** Parses a line, given without its line terminator. An invalid line is returned already answered with an error. */
    static BatchLine parse(final byte[] line, final TableText text, final int valueBytesMax) {
        int verbEnd = 0;
        while (verbEnd < line.length && line[verbEnd] != '\t') {
            verbEnd++;
        }
        final String word = new String(line, 0, verbEnd, StandardCharsets.UTF_8);
        final BatchLine parsed = new BatchLine(VERBS.getOrDefault(word, Verb.NONE), text, line.length);
        if (parsed.verb == Verb.NONE) {
            final String shown = Escapes.abbreviate(line, 0, verbEnd);
            parsed.error("BAD_REQUEST", "unknown command '" + shown + "': the first tab-separated field must be put, get, del, cas, incr or scan");
            return parsed;
        }
        try {
            parsed.encode(Escapes.fields(line), valueBytesMax);
        } catch (final IllegalArgumentException | CliFailure ex) {
            parsed.error("BAD_REQUEST", ex.getMessage());
        }
        return parsed;
    }

    private void encode(final List<byte[]> fields, final int valueBytesMax) {
        final int arguments = fields.size() - 1;
        if (arguments < verb.argumentsMin || arguments > verb.argumentsMax) {
            throw new IllegalArgumentException(
                "wrong number of fields: " + arguments + " after " + new String(fields.get(0), StandardCharsets.UTF_8) + ", separated by tabs");
        }
        if (verb == Verb.SCAN) {
            prefix = fields.get(1).length == 0 ? fields.get(1) : text.keys().parseField(fields.get(1), Use.PREFIX);
            encodeScan(arguments < 2 ? Long.MAX_VALUE : parseNumber(fields.get(2)));
            return;
        }
        final UnsafeBuffer key = new UnsafeBuffer(text.keys().parseField(fields.get(1), Use.WHOLE));
        if (verb == Verb.INCR) {
            text.values().requireDecimal();
        }
        int problem = KvTarget.checkKeyLength(key.capacity());
        if (problem == ApplyStatus.OK && (verb == Verb.PUT || verb == Verb.CAS)) {
            for (int i = 2; i < fields.size(); i++) {
                fields.set(i, text.values().parseField(fields.get(i), Use.WHOLE));
                problem = fields.get(i).length > valueBytesMax ? ApplyStatus.VALUE_TOO_LONG : problem;
            }
        }
        if (problem != ApplyStatus.OK) {
            error(ReplyStatus.name(problem), ReplyStatus.explain(problem));
            return;
        }
        final UnsafeBuffer value = new UnsafeBuffer(arguments > 1 ? fields.get(2) : new byte[0]);
        requestLength = switch (verb) {
            case PUT -> ENCODER.encodePut(request, 0, TABLE, key, 0, key.capacity(), value, 0, value.capacity(), NO_EXPIRY);
            case GET -> ENCODER.encodeGet(request, 0, TABLE, key, 0, key.capacity());
            case DELETE -> ENCODER.encodeDelete(request, 0, TABLE, key, 0, key.capacity());
            case INCR -> ENCODER.encodeIncrement(request, 0, TABLE, key, 0, key.capacity(), arguments > 1 ? parseNumber(fields.get(2)) : 1);
            default -> ENCODER.encodeCompareAndSet(
                request, 0, TABLE, bytes(key), bytes(value), bytes(new UnsafeBuffer(fields.get(3))), NO_EXPIRY);
        };
    }

    static Bytes bytes(final UnsafeBuffer buffer) {
        return new Bytes().wrap(buffer, 0, buffer.capacity());
    }

    private static long parseNumber(final byte[] escaped) {
        final byte[] field = Escapes.unescape(escaped, 0, escaped.length);
        try {
            return Long.parseLong(new String(field, StandardCharsets.UTF_8));
        } catch (final NumberFormatException ex) {
            throw new IllegalArgumentException("'" + Escapes.toEscapedString(field) + "' is not a decimal 64-bit integer", ex);
        }
    }

    private void encodeScan(final long limit) {
        if (limit < 1) {
            throw new IllegalArgumentException("the scan limit must be at least 1");
        }
        if (prefix.length > io.cairn.fsm.Limits.KEY_BYTES_MAX) {
            error(ReplyStatus.name(ApplyStatus.KEY_TOO_LONG), ReplyStatus.explain(ApplyStatus.KEY_TOO_LONG));
            return;
        }
        rowsMax = (int)Math.min(limit, Integer.MAX_VALUE);
        requestLength = ENCODER.encodeScan(request, 0, TABLE, range());
    }

    /** Returns the range of a scan. */
    ScanRange range() {
        final ScanRange range = new ScanRange().rowsMax(rowsMax);
        range.prefix().wrap(new UnsafeBuffer(prefix), 0, prefix.length);
        return range;
    }

    int inputBytes() {
        return inputBytes;
    }

    int rowsMax() {
        return rowsMax;
    }

    /**
     * Replaces a rejected write with a no-op that consumes its sequence number, so that sequence numbers depend only on the input lines. The no-op
     * deletes from a nonexistent table, which gives a status that no other batch command has. If the line is resent after a crash, that status shows
     * that it had no effect. If the line had already taken effect before the rejection, the session returns its original result or a mismatch.
     */
    void makeSequenceOnly() {
        isSequenceOnly = true;
        isInvalid = state == State.ANSWERED && requestLength == 0;
        final UnsafeBuffer key = new UnsafeBuffer(new byte[1]);
        requestLength = ENCODER.encodeDelete(request, 0, NO_TABLE, key, 0, 1);
        state = State.QUEUED;
    }

    /** Converts the engine's reply into this line's response. */
    void onReply(final int status, final long index, final DirectBuffer buffer, final int offset, final int length) {
        if (isSequenceOnly && !isMismatched && (isInvalid || status == ApplyStatus.UNKNOWN_TABLE)) {
            state = State.ANSWERED;
            return;
        }
        if (status == ApplyStatus.SESSION_MISMATCH && !isSequenceOnly) {
            isMismatched = true;
            error(ReplyStatus.name(status), ReplyStatus.explain(status));
            makeSequenceOnly();
            return;
        }
        if (status == ApplyStatus.SESSION_MISMATCH && !isMismatched) {
            // The line itself was rejected now, so the session has not compared it.
            onUnknownOutcome();
            return;
        }
        output.reset();
        isFailure = false;
        if (status == ApplyStatus.UNKNOWN_TABLE) {
            error("REFUSED", "the command was rejected when first sent and changed nothing; send it with a new serial");
            return;
        }
        if (status < 0) {
            error(ReplyStatus.name(status), ReplyStatus.explain(status));
            return;
        }
        if (verb == Verb.INCR && length < Long.BYTES) {
            error(ReplyStatus.name(ApplyStatus.SESSION_MISMATCH), ReplyStatus.explain(ApplyStatus.SESSION_MISMATCH));
            return;
        }
        REPLIES.wrap(buffer, offset, length);
        switch (verb) {
            case GET -> outputValue(status);
            case INCR -> output("VAL\t" + REPLIES.number());
            case CAS -> output((status == ApplyStatus.OK ? "OK\tindex=" : "NO\tindex=") + index);
            case SCAN -> onPage(RowReplies.page(REPLIES));
            default -> output("OK\tindex=" + index);
        }
    }

    private void outputValue(final int status) {
        if (status == ApplyStatus.NOT_FOUND) {
            output("NIL");
        } else {
            output("VAL\t");
            output(text.values().field(REPLIES.value(new Bytes()).toArray(), Use.WHOLE));
        }
    }

    private void onPage(final Page page) {
        isLongScan = page.hasMore() && page.rows().size() < rowsMax;
        if (isLongScan) {
            state = State.QUEUED;
        } else {
            beginRows(page.rows().size());
            page.rows().forEach(this::addRow);
        }
    }

    boolean isLongScan() {
        return isLongScan;
    }

    void beginRows(final long count) {
        output("ROWS\t" + count);
    }

    void addRow(final Row row) {
        output("\t" + text.keys().field(row.key(), Use.WHOLE) + "\t" + text.values().field(row.value(), Use.WHOLE));
    }

    private void output(final String part) {
        output.writeBytes(part.getBytes(StandardCharsets.UTF_8));
        state = State.ANSWERED;
    }

    void error(final String code, final String reason) {
        output.reset();
        isFailure = true;
        output("ERR\t" + code + "\t" + reason.replaceAll("[\\t\\n\\r]+", " "));
    }

    void onUnknownOutcome() {
        output.reset();
        isFailure = true;
        output("UNKNOWN\tserial=" + sequenceNumber);
    }

    /** Returns true if the response is ERR or UNKNOWN. */
    boolean isFailure() {
        return isFailure;
    }

    /** Returns the response, without a line terminator. */
    ByteArrayOutputStream output() {
        return output;
    }

    /** Returns true if the line is a write, which consumes a sequence number of the session. */
    boolean isWrite() {
        return verb.isWrite;
    }

    State state() {
        return state;
    }

    void markAnswered() {
        state = State.ANSWERED;
    }

    void markQueued() {
        state = State.QUEUED;
    }

    void markSent(final long nowNs) {
        state = State.SENT;
        sentNs = nowNs;
    }

    long sentNs() {
        return sentNs;
    }

    boolean isSequenceOnly() {
        return isSequenceOnly;
    }

    void sequenceNumber(final long value) {
        sequenceNumber = value;
    }

    long sequenceNumber() {
        return sequenceNumber;
    }

    DirectBuffer request() {
        return request;
    }

    int requestLength() {
        return requestLength;
    }
}
