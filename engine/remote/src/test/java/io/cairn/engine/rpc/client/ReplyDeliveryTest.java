package io.cairn.engine.rpc.client;

import io.cairn.engine.node.changes.LogTerms;
import io.cairn.engine.rpc.protocol.ChangesReply;
import io.cairn.engine.rpc.protocol.ChangesRequest;
import io.cairn.engine.rpc.protocol.KeyFilter;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.ByteOrder;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class ReplyDeliveryTest {
    /** The encoded length of an entry whose command is empty. */
    private static final int ENTRY_BYTES = 48;

    private final ChangeFeed feed = new ChangeFeed(new Watches(null, 0, Watches.BUFFER_BYTES_MAX), 10, new KeyFilter(0, new byte[0]));

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldKeepANewTermWhenAnOlderReplyArrivesBeforeTheDelivery(final boolean isOlderFirst) {
        feed.requireTerm(5);
        final ReplyDelivery newer = begin(new LogTerms(5, 14, 7));
        final ReplyDelivery older = begin(new LogTerms(5, 9, 5));
        assertTrue((isOlderFirst ? older : newer).advance());
        assertTrue((isOlderFirst ? newer : older).advance());
        assertEquals(7, feed.termOf(feed.nextIndex() - 1));

        assertTrue(begin(new LogTerms(7, 20, 7)).advance());
        assertFalse(feed.isDone());
        assertEquals(21, feed.nextIndex());
    }

    @Test
    void shouldKeepANewTermWhenAnOlderReplyArrivesBetweenTwoSlices() {
        feed.requireTerm(5);
        final LogTerms terms = new LogTerms(5, 5_000, 7);
        final ReplyDelivery newer = begin(terms, entries(terms));
        assertFalse(newer.advance());
        assertTrue(begin(new LogTerms(5, feed.nextIndex() - 1, 5)).advance());
        assertTrue(newer.advance());

        assertEquals(5_001, feed.nextIndex());
        assertEquals(7, feed.termOf(5_000));
    }

    private UnsafeBuffer entries(final LogTerms terms) {
        final UnsafeBuffer entries = new UnsafeBuffer(new byte[(int)(terms.lastIndex() + 1 - feed.nextIndex()) * ENTRY_BYTES]);
        for (int at = 0; at < entries.capacity(); at += ENTRY_BYTES) {
            final long index = feed.nextIndex() + at / ENTRY_BYTES;
            entries.putLong(at, index, ByteOrder.LITTLE_ENDIAN);
            entries.putLong(at + Long.BYTES, terms.termOf(index), ByteOrder.LITTLE_ENDIAN);
        }
        return entries;
    }

    private ReplyDelivery begin(final LogTerms terms) {
        return begin(terms, new UnsafeBuffer(new byte[0]));
    }

    private ReplyDelivery begin(final LogTerms terms, final UnsafeBuffer entries) {
        final ChangesRequest request = new ChangesRequest(feed.nextIndex(), 0, 0, new byte[0], 0, List.of());
        final ChangesReply reply = new ChangesReply(ChangesReply.OK, terms.lastIndex() + 1, "", entries, false).withTerms(terms);
        final ReplyDelivery delivery = new ReplyDelivery();
        delivery.begin(reply, request, feed.nextIndex(), List.of(feed));
        return delivery;
    }
}
