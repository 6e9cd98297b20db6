package io.cairn.engine.cli.kv;

import io.cairn.engine.cli.command.CliFailure;
import io.cairn.engine.cli.store.KvTarget;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.ReplyHandler;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.WriteBatch;
import io.cairn.fsm.Bytes;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.IdleStrategy;

/**
 * Puts lines in the order of the file, with as many requests in flight as the engine accepts. Replies arrive in log order, so each reply makes a
 * longer prefix of the file durable. No session is needed, because repeating a load writes the same values.
 */
final class OrderedLineWriter implements LineWriter, ReplyHandler {
    private static final long REJECTED = -1;
    private static final int POLL_LIMIT = 250;
    private static final int POLL_INTERVAL = 64;

    private final String name;
    private final KvTarget node;
    private final AsyncKeyValue client;
    private final int tableId;
    private final long ttlMs;
    private final LoadReport report;
    private final IdleStrategy backoff = KvTarget.newIdleStrategy();
    /** Only a batch can set an expiry time. */
    private final WriteBatch batch = new WriteBatch();
    private long[] lineNumbers = new long[1 << 13];
    private long[] correlationIds = new long[1 << 13];
    private long sentCount;
    private long answeredCount;
    private long ackedLine;
    private int rejectedStatus;
    private long rejectedLine = Long.MAX_VALUE;

    /** @param ttlMs the time to live of each key, or {@code NO_EXPIRY}. */
    OrderedLineWriter(final String name, final KvTarget node, final int tableId, final long ttlMs, final LoadReport report) {
        this.name = name;
        this.node = node;
        this.tableId = tableId;
        this.ttlMs = ttlMs;
        this.report = report;
        client = node.newClient();
    }

    @Override
    public boolean put(final long line, final Bytes key, final Bytes value, final long expiryMs) {
        while (rejectedStatus == 0) {
            final long correlationId = expiryMs == ExpiryColumn.NEVER ? client.put(tableId, key, value, ttlMs) :
                client.write(batch.clear().putUntil(tableId, key.toArray(), value.toArray(), expiryMs));
            if (correlationId >= 0) {
                onSent(line, correlationId);
                if (sentCount % POLL_INTERVAL == 0) {
                    poll();
                }
                break;
            }
            if (correlationId == ReplyStatus.BACK_PRESSURED) {
                await();
            } else {
                rejectedLine = line;
                rejectedStatus = (int)correlationId;
            }
        }
        return rejectedStatus == 0;
    }

    @Override
    public void beforeBlocking() {
        finish();
        report.printAcked(ackedLine, false);
    }

    @Override
    public Refusal finish() {
        while (answeredCount < sentCount) {
            await();
        }
        return rejectedStatus == 0 ? null : new Refusal(rejectedLine, ackedLine, client.explain(rejectedStatus));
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

    private int poll() {
        final int count = client.poll(this, POLL_LIMIT);
        report.onAcked(ackedLine, count == 0);
        return count;
    }

    private void await() {
        if (poll() > 0) {
            backoff.reset();
            report.show(ackedLine);
            return;
        }
        if (!node.isServing() && client.poll(this, POLL_LIMIT) == 0) {
            report.printAcked(ackedLine, true);
            throw new CliFailure(name + ": stopped after line " + ackedLine + ": " + node.stopReason());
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
            ackedLine = number < rejectedLine ? number : ackedLine;
        }
        skipRejected();
    }

    private void skipRejected() {
        while (answeredCount < sentCount && correlationIds[slot(answeredCount)] == REJECTED) {
            answeredCount++;
        }
    }

    @Override
    public void close() {
        client.close();
    }
}
