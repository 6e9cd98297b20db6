package io.cairn.engine.rpc.server;

import io.aeron.ExclusivePublication;
import io.aeron.Image;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Tracks the streams of unauthenticated clients whose connection has ended. Such a stream cannot open another connection, so the limit on
 * unauthenticated streams also bounds their reply publications. Each reply publication is revoked once its last message has had time to arrive. If it
 * were only closed, it would linger as long as the peer refused to read it. Owned by the Sequencer thread.
 */
final class ClosedStreams {
    private static final long LINGER_NS = TimeUnit.SECONDS.toNanos(2);

    /** @param replyPublication the reply publication, or null if none was created. */
    private record ClosedStream(Image image, ExclusivePublication replyPublication, long sinceNs) {
    }

    private final List<ClosedStream> streams = new ArrayList<>();

    void add(final Image image, final ExclusivePublication replyPublication, final long nowNs) {
        streams.add(new ClosedStream(image, replyPublication, nowNs));
    }

    boolean isEmpty() {
        return streams.isEmpty();
    }

    boolean contains(final Image image) {
        for (int i = 0; i < streams.size(); i++) {
            if (streams.get(i).image == image) {
                return true;
            }
        }
        return false;
    }

    void doWork(final long nowNs) {
        for (int i = streams.size() - 1; i >= 0; i--) {
            final ClosedStream one = streams.get(i);
            if (nowNs - one.sinceNs > LINGER_NS) {
                revoke(one);
                if (one.image.isClosed()) {
                    streams.remove(i);
                }
            }
        }
    }

    void clear() {
        streams.forEach(ClosedStreams::revoke);
        streams.clear();
    }

    private static void revoke(final ClosedStream one) {
        if (one.replyPublication != null) {
            one.replyPublication.revoke();
        }
    }
}
