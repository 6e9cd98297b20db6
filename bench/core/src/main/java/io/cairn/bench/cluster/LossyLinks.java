package io.cairn.bench.cluster;

import io.cairn.engine.net.driver.DatagramLoss;
import org.agrona.concurrent.UnsafeBuffer;

import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.concurrent.ThreadLocalRandom;

/** Drops the datagrams that this process sends to a member, at the rate that {@link Links} sets for that link. Thread-safe. */
public final class LossyLinks implements DatagramLoss {
    private final int self = Integer.getInteger(Links.MEMBER);
    private final int members = Integer.getInteger(Links.MEMBERS);
    private final int port = Integer.getInteger(Links.PORT);
    private final UnsafeBuffer loss = Links.map(Path.of(System.getProperty(Links.FILE)), members);

    /** Reads the system properties set by {@link Links#flags}. Called through reflection. */
    public LossyLinks() {
    }

    @Override
    public boolean isLost(final InetSocketAddress destination) {
        final int other = Math.floorDiv(destination.getPort() - port, Links.PORTS);
        final int offset = (self * members + other) * Links.LINK_LENGTH;
        final long percent = other >= 0 && other < members ? loss.getLongVolatile(offset) : 0;
        final boolean isLost = ThreadLocalRandom.current().nextInt(Links.FULL_LOSS) < percent;
        if (isLost) {
            loss.getAndAddLong(offset + Links.DROPPED_OFFSET, 1);
        }
        return isLost;
    }
}
