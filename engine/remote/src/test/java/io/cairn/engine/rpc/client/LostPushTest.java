package io.cairn.engine.rpc.client;

import io.cairn.engine.node.changes.LogTerms;
import io.cairn.engine.rpc.protocol.ChangesReply;
import io.cairn.engine.rpc.protocol.KeyFilter;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;
import java.util.concurrent.TimeUnit;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** A reply that starts after the watch's next entry shows that one before it was lost. */
final class LostPushTest {
    private static final class Network implements WatchNetwork {
        private Caller caller;

        @Override
        public List<String> targets() {
            return List.of("member");
        }

        @Override
        public boolean isCurrent(final String target) {
            return true;
        }

        @Override
        public String targetAfter(final String failed, final int failureCount) {
            return failed;
        }

        @Override
        public void enqueue(final String target, final boolean isTail, final Caller next, final long nowNs) {
            caller = next;
        }

        @Override
        public void signal() {
            // The test drives the watches.
        }
    }

    @ParameterizedTest
    @CsvSource({"0, 20", "10, 20", "15, 10"})
    void shouldAdvanceOnlyWithAReplyThatLeavesNoGap(final long fromIndex, final long expectedIndex) {
        final Network network = new Network();
        final Watches watches = new Watches(network, TimeUnit.MINUTES.toNanos(1), Watches.BUFFER_BYTES_MAX);
        final ChangeFeed feed = new ChangeFeed(watches, 10, new KeyFilter(0, new byte[0]));
        watches.add(feed);
        feed.start(false);
        watches.doWork(0);
        network.caller.request(new WatchNetwork.Connection(1, true, false, null, 1 << 16, 1 << 18), 0);

        final ChangesReply reply = ChangesReply.empty(ChangesReply.OK, 20, "").withDetails().withTerms(new LogTerms(3, 19, 3)).from(fromIndex);
        network.caller.onReply(new UnsafeBuffer(reply.encode()), 0);
        watches.deliver();

        assertEquals(expectedIndex, feed.nextIndex());
    }
}
