package io.cairn.engine.pipeline.applier;

import io.cairn.engine.pipeline.ring.IngressDescriptor;
import io.cairn.engine.pipeline.ring.QueryDescriptor;
import io.cairn.fsm.KeyValueStateMachine;
import io.cairn.fsm.StateMachine;
import io.cairn.fsm.page.LookupBatch;
import org.agrona.BitUtil;
import org.agrona.concurrent.AtomicBuffer;
import org.agrona.concurrent.ringbuffer.OneToOneRingBuffer;
import org.agrona.concurrent.ringbuffer.RecordDescriptor;

/**
 * Prefetches the leaves of the gets that wait in the query ring, so that their cache misses and disk reads overlap. It follows the records as the
 * ring's own reader will, without consuming them. Owner: the Applier.
 */
final class QueryLookAhead {
    private static final int QUERIES_MIN = 3;
    private static final int HEADERS_LENGTH = RecordDescriptor.HEADER_LENGTH + QueryDescriptor.HEADER_LENGTH;

    private final AtomicBuffer ring;
    private final int capacity;
    private int seenCount;

    QueryLookAhead(final OneToOneRingBuffer queries) {
        ring = queries.buffer();
        capacity = queries.capacity();
    }

    /** Before each query is answered. @param messageOffset as the ring passed it to its handler. */
    void look(final StateMachine machine, final int messageOffset) {
        if (--seenCount > 0) {
            return;
        }
        seenCount = 0;
        if (machine instanceof KeyValueStateMachine keyValues && machine.isLookingAhead()) {
            int record = messageOffset - RecordDescriptor.HEADER_LENGTH;
            seenCount = count(record);
            if (seenCount >= QUERIES_MIN) {
                for (int i = 0; i < seenCount; i++, record = next(record)) {
                    keyValues.expectQuery(ring, record + HEADERS_LENGTH, length(record) - HEADERS_LENGTH);
                }
                keyValues.prepare();
            }
        }
    }

    private int count(final int first) {
        int count = 0;
        for (int record = first; count < LookupBatch.CAPACITY && isQuery(record); record = next(record)) {
            count++;
        }
        return count;
    }

    /** False for a record that is not committed, and for the padding at the end of the ring. */
    private boolean isQuery(final int record) {
        return record < capacity && length(record) > 0 && ring.getInt(RecordDescriptor.typeOffset(record)) == IngressDescriptor.QUERY;
    }

    private int length(final int record) {
        return ring.getIntVolatile(RecordDescriptor.lengthOffset(record));
    }

    private int next(final int record) {
        return record + BitUtil.align(length(record), RecordDescriptor.ALIGNMENT);
    }
}
