package io.cairn.bench.weather;

import io.cairn.bench.cluster.NetworkPath;
import io.cairn.bench.cluster.Relay;
import io.cairn.bench.process.BackgroundLoop;
import io.cairn.bench.process.Threads;

import java.util.SplittableRandom;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

/** Puts the members and the client behind a {@link Relay}. During the load, it draws a new round trip from a range ten times a second. */
final class SlowPath implements Fault {
    private static final int QUEUE_BYTES = 64 << 10;

    private final int roundTripMinMs;
    private final int roundTripMaxMs;
    private final double lossPercent;
    private final long bitsPerSecond;
    private final SplittableRandom random = new SplittableRandom(1);
    private final BackgroundLoop changes = new BackgroundLoop("path", this::change);
    private Relay relay;

    SlowPath(final int roundTripMinMs, final int roundTripMaxMs, final double lossPercent, final long bitsPerSecond) {
        this.roundTripMinMs = roundTripMinMs;
        this.roundTripMaxMs = roundTripMaxMs;
        this.lossPercent = lossPercent;
        this.bitsPerSecond = bitsPerSecond;
    }

    private NetworkPath nextPath() {
        return new NetworkPath(MILLISECONDS.toNanos(random.nextInt(roundTripMinMs, roundTripMaxMs + 1)), lossPercent, bitsPerSecond, QUEUE_BYTES, 1);
    }

    private void change() {
        relay.changePath(nextPath());
        Threads.sleep(MILLISECONDS.toNanos(100));
    }

    @Override
    public void prepare(final Setup setup) {
        relay = new Relay(nextPath());
        setup.relay = relay;
    }

    @Override
    public void begin(final Deployment deployment, final Workload workload) {
        changes.start();
    }

    @Override
    public void end() {
        changes.stop();
        relay.changePath(new NetworkPath(0, 0, 0, 0, 1));
    }

    @Override
    public boolean hasTakenEffect(final Setup setup) {
        return (lossPercent > 0 ? relay.counts().lost() : relay.counts().delayed()) > 0;
    }
}
