package io.cairn.bench.election;

import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.ReplyStatus;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * A client that writes one value at a time, and moves to the next member if the current one rejects the write or has crashed.
 *
 * <p>Used only by the thread that drives the engines.
 */
final class SteadyWriter implements AutoCloseable {
    private static final long PAUSE_NS = TimeUnit.MICROSECONDS.toNanos(500);
    private static final int NONE = -1;
    private static final int REPLIES_MAX = 16;

    private final AsyncKeyValue[] clients;
    private final UnsafeBuffer key = new UnsafeBuffer(new byte[Long.BYTES]);
    private final UnsafeBuffer value = new UnsafeBuffer(new byte[Long.BYTES]);
    private long pending = NONE;
    private long nextNs = System.nanoTime();
    private long acknowledgedNs;
    private long acknowledged;
    private int member;
    private int crashedId = NONE;

    SteadyWriter(final StorageEngine[] engines) {
        clients = Stream.of(engines).map(StorageEngine::newClient).toArray(AsyncKeyValue[]::new);
    }

    /** Marks a member as crashed and abandons any write pending on it. Pass -1 after the member has recovered. */
    void markCrashed(final int id) {
        crashedId = id;
        if (member == crashedId) {
            switchMember();
        }
    }

    /** Submits {@code count} writes to a member and ignores their outcome. */
    void write(final int id, final int count) {
        for (int i = 0; i < count; i++) {
            put(id);
        }
    }

    private long put(final int id) {
        return clients[id].put(AsyncKeyValue.DEFAULT_TABLE, key, 0, key.capacity(), value, 0, value.capacity());
    }

    private void switchMember() {
        pending = NONE;
        do {
            member = (member + 1) % clients.length;
        } while (member == crashedId);
    }

    int doWork(final boolean isWriting) {
        int work = clients[member].poll(this::onReply, REPLIES_MAX);
        final long nowNs = System.nanoTime();
        if (isWriting && pending == NONE && nowNs - nextNs >= 0) {
            nextNs = nowNs + PAUSE_NS;
            value.putLong(0, acknowledged);
            pending = put(member);
            if (pending < 0) {
                switchMember();
            }
            work++;
        }
        return work;
    }

    private void onReply(
        final long correlationId, final int status, final long index, final DirectBuffer buffer, final int offset, final int length) {
        if (correlationId != pending) {
            return;
        }
        pending = NONE;
        if (status == ReplyStatus.OK) {
            acknowledgedNs = System.nanoTime();
            acknowledged++;
        } else {
            switchMember();
        }
    }

    boolean isIdle() {
        return pending == NONE;
    }

    /** Returns the number of acknowledged writes. */
    long acknowledged() {
        return acknowledged;
    }

    /** Returns the {@code nanoTime} of the last acknowledgement, or 0 if there was none. */
    long acknowledgedNs() {
        return acknowledgedNs;
    }

    @Override
    public void close() {
        CloseHelper.closeAll(clients);
    }
}
