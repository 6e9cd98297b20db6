package io.cairn.bench.peers.cluster;

import io.cairn.bench.load.Target;
import io.cairn.engine.CairnClient;
import io.cairn.engine.EventStream;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.ReplyHandler;
import io.cairn.engine.client.ReplyStatus;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;
import org.agrona.collections.Long2LongHashMap;
import org.agrona.concurrent.UnsafeBuffer;

/** A load target that sends an {@link OrderFlow} to Cairn, and subscribes to all events. Owned by the generator thread. */
final class CairnOrders implements Target, ReplyHandler, AutoCloseable {
    private final OrderFlow flow;
    private final AsyncKeyValue client;
    private final EventStream events;
    private final UnsafeBuffer command = new UnsafeBuffer(new byte[BookMachine.ORDER_LENGTH]);
    private final Long2LongHashMap slotById = new Long2LongHashMap(-1);
    /** Receives the replies during a {@link #poll}. */
    private Completions completions;

    CairnOrders(final CairnClient cluster, final OrderFlow flow) {
        this.flow = flow;
        client = cluster.newSessionClient("orders");
        events = cluster.subscribeEvents(1, new byte[0]);
    }

    @Override
    public int submit(final int operation, final int key, final int slot) {
        flow.encode(command, 0);
        final long id = client.command(command, 0, flow.length());
        if (id == ReplyStatus.BACK_PRESSURED) {
            return BACK_PRESSURED;
        }
        requireSuccess(id);
        slotById.put(id, slot);
        flow.onSent();
        return ACCEPTED;
    }

    @Override
    public int poll(final Completions handler, final int limit) {
        completions = handler;
        final int replies = client.poll(this, limit, 0);
        events.poll(flow, limit);
        return replies;
    }

    @Override
    public void onReply(final long id, final int status, final long index, final DirectBuffer buffer, final int offset, final int length) {
        requireSuccess(status);
        completions.onCompletion((int) slotById.remove(id), OK);
    }

    private static void requireSuccess(final long status) {
        if (status < 0) {
            throw new IllegalStateException("an order failed: " + ReplyStatus.explain((int) status));
        }
    }

    @Override
    public void close() {
        CloseHelper.closeAll(events, client);
    }
}
