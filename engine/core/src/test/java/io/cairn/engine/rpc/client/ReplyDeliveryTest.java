package io.cairn.engine.rpc.client;

import io.cairn.engine.node.changes.LogTerms;
import io.cairn.engine.rpc.protocol.ChangesReply;
import io.cairn.engine.rpc.protocol.ChangesRequest;
import io.cairn.engine.rpc.protocol.KeyFilter;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class ReplyDeliveryTest {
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

    private ReplyDelivery begin(final LogTerms terms) {
        final ChangesRequest request = new ChangesRequest(feed.nextIndex(), 0, 0, new byte[0], 0, List.of());
        final ChangesReply reply = ChangesReply.empty(ChangesReply.OK, terms.lastIndex() + 1, "").withTerms(terms);
        final ReplyDelivery delivery = new ReplyDelivery();
        delivery.begin(reply, request, feed.nextIndex(), List.of(feed));
        return delivery;
    }
}
