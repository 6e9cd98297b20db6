package io.cairn.engine.rpc.client;

import io.cairn.engine.rpc.protocol.ChangesReply;
import org.junit.jupiter.api.Test;

import java.util.List;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class ChangeFeedTest {
    private static final List<String> TARGETS = List.of("a", "b", "c");
    private static final ChangesReply COMPACTED = ChangesReply.without(ChangesReply.COMPACTED, 0, "");

    @Test
    void shouldTryEveryMemberAgainWhenOneRefusesAfterAnOutage() {
        final ChangeFeed feed = new ChangeFeed(null, 1, null);
        TARGETS.forEach(target -> feed.skip(target, null, TARGETS, 0, 0));
        feed.skip("a", COMPACTED, TARGETS, 0, 0);
        feed.skip("b", COMPACTED, TARGETS, 0, 0);
        assertFalse(feed.isOver());
        feed.skip("c", null, TARGETS, 0, 0);
        assertTrue(feed.isOver());
        assertSame(COMPACTED, feed.failure());
    }
}
