package io.cairn.engine.pipeline.sequencer;

import io.cairn.engine.pipeline.link.ClientChannel;
import io.cairn.engine.pipeline.link.ClientRegistry;
import io.cairn.engine.pipeline.ring.IngressDescriptor;
import org.agrona.BitUtil;
import org.agrona.collections.IntArrayList;
import org.agrona.concurrent.AtomicBuffer;
import org.agrona.concurrent.ControlledMessageHandler;
import org.agrona.concurrent.ControlledMessageHandler.Action;
import org.agrona.concurrent.ringbuffer.RecordDescriptor;
import org.agrona.concurrent.ringbuffer.RingBuffer;

/**
 * Reads the ingress ring past the requests of clients that wait for their turn, keeping each client's order. Owner: the Sequencer.
 *
 * <p>Nothing is copied. A waiting request stays in the ring, linked to its client's next one. A request that is taken becomes padding, which every
 * reader of the ring skips. Producers never touch a committed record, so neither change races with them.
 */
final class IngressBacklog {
    private static final ControlledMessageHandler FREE_PADDING = (type, buffer, offset, length) -> Action.ABORT;

    private final RingBuffer ring;
    private final AtomicBuffer buffer;
    private final ClientRegistry clients;
    private final ControlledMessageHandler handler;
    /** Parallel lists: each client with waiting requests, and the offsets of its first and last record. */
    private final IntArrayList clientIds = new IntArrayList();
    private final IntArrayList firsts = new IntArrayList();
    private final IntArrayList lasts = new IntArrayList();
    /** Every record before this position of the ring is either taken or linked. */
    private long scannedPosition;

    /** @param handler returns {@code ABORT} for a request that must wait. */
    IngressBacklog(final RingBuffer ring, final ClientRegistry clients, final ControlledMessageHandler handler) {
        this.ring = ring;
        this.clients = clients;
        this.handler = handler;
        buffer = ring.buffer();
    }

    /** Returns true if no request waits here. Only then may the ring be read directly. */
    boolean isEmpty() {
        return clientIds.isEmpty();
    }

    /** Offers up to {@code limit} requests of each waiting client, and as many new ones. Returns the amount of work done. */
    int read(final int limit) {
        int work = 0;
        for (int i = clientIds.size() - 1; i >= 0; i--) {
            work += resume(i, limit);
        }
        work += scan(limit);
        final long position = ring.consumerPosition();
        ring.controlledRead(FREE_PADDING, 1);
        return work + (ring.consumerPosition() == position ? 0 : 1);
    }

    private int resume(final int at, final int limit) {
        int count = 0;
        while (count < limit && offer(firsts.getInt(at))) {
            count++;
            if (firsts.getInt(at) == lasts.getInt(at)) {
                publishBacklog(clientIds.fastUnorderedRemove(at), false);
                firsts.fastUnorderedRemove(at);
                lasts.fastUnorderedRemove(at);
                break;
            }
            firsts.setInt(at, IngressDescriptor.next(buffer, RecordDescriptor.encodedMsgOffset(firsts.getInt(at))));
        }
        return count;
    }

    private int scan(final int limit) {
        scannedPosition = Math.max(scannedPosition, ring.consumerPosition());
        final long endPosition = ring.producerPosition();
        int count = 0;
        for (; count < limit && scannedPosition < endPosition; count++) {
            final int record = (int)scannedPosition & ring.capacity() - 1;
            final int length = buffer.getIntVolatile(RecordDescriptor.lengthOffset(record));
            if (length <= 0) {
                break;
            }
            if (typeOf(record) != RingBuffer.PADDING_MSG_TYPE_ID) {
                offerOrLink(record);
            }
            scannedPosition += BitUtil.align(length, RecordDescriptor.ALIGNMENT);
        }
        return count;
    }

    private void offerOrLink(final int record) {
        final int request = RecordDescriptor.encodedMsgOffset(record);
        final int clientId = IngressDescriptor.clientId(buffer, request);
        final int at = clientIds.indexOf(clientId);
        if (at >= 0) {
            IngressDescriptor.next(buffer, RecordDescriptor.encodedMsgOffset(lasts.getInt(at)), record);
            lasts.setInt(at, record);
        } else if (!offer(record)) {
            clientIds.addInt(clientId);
            firsts.addInt(record);
            lasts.addInt(record);
            publishBacklog(clientId, true);
        }
    }

    private boolean offer(final int record) {
        final int type = typeOf(record);
        final int length = buffer.getInt(RecordDescriptor.lengthOffset(record)) - RecordDescriptor.HEADER_LENGTH;
        // If the handler throws, the request counts as taken. It may be in the log, so the shutdown must not refuse it.
        buffer.putInt(RecordDescriptor.typeOffset(record), RingBuffer.PADDING_MSG_TYPE_ID);
        if (handler.onMessage(type, buffer, RecordDescriptor.encodedMsgOffset(record), length) != Action.ABORT) {
            return true;
        }
        buffer.putInt(RecordDescriptor.typeOffset(record), type);
        return false;
    }

    private int typeOf(final int record) {
        return buffer.getInt(RecordDescriptor.typeOffset(record));
    }

    private void publishBacklog(final int clientId, final boolean hasBacklog) {
        final ClientChannel channel = clients.find(clientId);
        if (channel != null) {
            channel.hasBacklog(hasBacklog);
        }
    }
}
