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
    private static final long LAST_WORD_NS = TimeUnit.SECONDS.toNanos(2);

    /** @param wayBack the reply publication, or null if none was created. */
    private record Spent(Image image, ExclusivePublication wayBack, long sinceNs) {
    }

    private final List<Spent> spent = new ArrayList<>();

    void add(final Image image, final ExclusivePublication wayBack, final long nowNs) {
        spent.add(new Spent(image, wayBack, nowNs));
    }

    boolean isEmpty() {
        return spent.isEmpty();
    }

    boolean contains(final Image image) {
        for (int i = 0; i < spent.size(); i++) {
            if (spent.get(i).image == image) {
                return true;
            }
        }
        return false;
    }

    void doWork(final long nowNs) {
        for (int i = spent.size() - 1; i >= 0; i--) {
            final Spent one = spent.get(i);
            if (nowNs - one.sinceNs > LAST_WORD_NS) {
                revoke(one);
                if (one.image.isClosed()) {
                    spent.remove(i);
                }
            }
        }
    }

    void clear() {
        spent.forEach(ClosedStreams::revoke);
        spent.clear();
    }

    private static void revoke(final Spent one) {
        if (one.wayBack != null) {
            one.wayBack.revoke();
        }
    }
}
