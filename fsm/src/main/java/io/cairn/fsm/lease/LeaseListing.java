package io.cairn.fsm.lease;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ObjIntConsumer;
import java.util.function.UnaryOperator;

/**
 * Reads leases and their keys, a page at a time.
 *
 * @param queries runs an encoded query and returns the bytes of its reply, or throws if it fails.
 */
public record LeaseListing(UnaryOperator<byte[]> queries) {
    /** Every reply has room for this many leases, so a shorter page is the last. */
    private static final int PAGE_LEASES_MIN = 64;

    /** One lease. Its remaining time is 0 if it has ended but still has keys. */
    public record Entry(long id, long ttlMs, long remainingMs) {
    }

    /** Returns all leases in the order of their ids. */
    public List<Entry> all() {
        final List<Entry> all = new ArrayList<>();
        long fromId = LeaseRules.FIRST_ID;
        while (LeaseRules.isId(fromId)) {
            final List<Entry> page = page(fromId, 0);
            all.addAll(page);
            if (page.size() < PAGE_LEASES_MIN) {
                break;
            }
            fromId = all.get(all.size() - 1).id() + 1;
        }
        return all;
    }

    /** Returns a lease, or null if there is none with this id. */
    public Entry find(final long leaseId) {
        final List<Entry> found = page(leaseId, 1);
        return found.isEmpty() || found.get(0).id() != leaseId ? null : found.get(0);
    }

    /** Passes each key of a lease and the id of its table to the consumer, in the order in which they were written. */
    public void forEachKey(final long leaseId, final ObjIntConsumer<byte[]> consumer) {
        long position = 0;
        while (position >= 0) {
            final ByteBuffer reply = run(LeaseCommands.keys(leaseId, position));
            position = reply.getLong();
            while (reply.hasRemaining()) {
                final int tableId = reply.getInt();
                final byte[] key = new byte[reply.getInt()];
                reply.get(key);
                consumer.accept(key, tableId);
            }
        }
    }

    private List<Entry> page(final long fromId, final int rowsMax) {
        final List<Entry> page = new ArrayList<>();
        final ByteBuffer reply = run(LeaseCommands.list(fromId, rowsMax));
        while (reply.hasRemaining()) {
            page.add(new Entry(reply.getLong(), reply.getLong(), reply.getLong()));
        }
        return page;
    }

    private ByteBuffer run(final byte[] query) {
        return ByteBuffer.wrap(queries.apply(query)).order(ByteOrder.LITTLE_ENDIAN);
    }
}
