package io.cairn.engine.rpc.client;

import io.cairn.engine.pipeline.ring.IngressDescriptor;
import io.cairn.engine.rpc.protocol.ClientMessage;
import io.cairn.engine.rpc.protocol.RequestEntry;
import io.cairn.fsm.Bytes;
import io.cairn.wal.layout.Crc32c;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * Applies the rules of {@link KnownTables} to one link. A request with an unconfirmed table id waits, and so do those behind it, until the member has
 * answered a lookup on the same connection. So the lookup and the request are sure to reach the same history. Owned by the client's network thread.
 */
final class TableGate {
    /** The correlation id of a lookup. */
    static final long LOOKUP_ID = -2;

    private static final long NO_REQUEST = -1;

    private final KnownTables tables;
    private final RequestStore store;
    private final Bytes reply = new Bytes();
    private long historyId;
    /** The request that has passed last. A long one comes back for each of its parts. */
    private long passedSequence = NO_REQUEST;
    /** The request for which a lookup is in flight. */
    private long heldSequence = NO_REQUEST;
    /** The id that has kept the last request from passing. */
    private int unconfirmedId;

    TableGate(final KnownTables tables, final RequestStore store) {
        this.tables = tables;
        this.store = store;
    }

    void onConnected(final long memberHistoryId) {
        historyId = memberHistoryId;
        passedSequence = NO_REQUEST;
        heldSequence = NO_REQUEST;
    }

    /** Returns true if a request may be sent on the present connection. */
    boolean passes(final long sequence) {
        if (heldSequence != NO_REQUEST) {
            return false;
        }
        if (tables.areAllFrom(historyId) || sequence == passedSequence || !store.isForMachine(sequence)) {
            return true;
        }
        unconfirmedId = tables.findUnconfirmed(store.bytes(), store.messageOffset(sequence), store.messageLength(sequence), historyId);
        passedSequence = unconfirmedId == KnownTables.NONE ? sequence : NO_REQUEST;
        return passedSequence == sequence;
    }

    /** Sends the lookup for the request that has just failed to pass. Returns false if one is in flight, or the connection has no room. */
    boolean tryLookUp(final long sequence, final Subchannel connection) {
        if (heldSequence != NO_REQUEST) {
            return false;
        }
        final byte[] query = tables.lookup(unconfirmedId);
        final UnsafeBuffer entry = new UnsafeBuffer(new byte[RequestEntry.alignedLength(query.length)]);
        entry.putBytes(RequestEntry.HEADER_LENGTH, query);
        final int crc = Crc32c.compute(entry, RequestEntry.HEADER_LENGTH, query.length);
        RequestEntry.encodeHeader(entry, 0, LOOKUP_ID, crc, query.length, 0, IngressDescriptor.QUERY);
        heldSequence = connection.send(ClientMessage.REQUESTS, 0, entry, 0, entry.capacity()) ? sequence : NO_REQUEST;
        return heldSequence != NO_REQUEST;
    }

    /** Returns the request for which the lookup in flight was sent. It may have timed out since. */
    long heldSequence() {
        return heldSequence;
    }

    /** Takes the reply to the lookup, and returns what {@link KnownTables#confirm} does. */
    int onLookupReply(final int status, final DirectBuffer body, final int offset, final int length) {
        heldSequence = NO_REQUEST;
        return tables.confirm(unconfirmedId, historyId, status, reply.wrap(body, offset, length));
    }

    /** Takes the reply to a request of the application, and returns what {@link KnownTables#onReply} does. */
    int onReply(final long sequence, final int status, final DirectBuffer body, final int offset, final int length) {
        if (length == 0 || !store.isForMachine(sequence)) {
            return status;
        }
        reply.wrap(body, offset, length);
        return tables.onReply(store.bytes(), store.messageOffset(sequence), store.messageLength(sequence), status, reply, historyId);
    }
}
