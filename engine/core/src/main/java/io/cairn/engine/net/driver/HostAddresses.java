package io.cairn.engine.net.driver;

import io.cairn.engine.net.Endpoints;
import org.agrona.concurrent.NanoClock;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Where hosts are, for threads that must not wait. A name server that does not answer takes seconds each time, and a thread that carries messages
 * would carry none meanwhile: names are looked up elsewhere, each by one thread at a time, so that none waits for another. Whoever asks is told what
 * was found last; asking is what has a name looked up again, a second later at the earliest, so who is not reached is found where it went.
 *
 * <p>What was known stays known when a name server has no answer, and an address stays while it is among those that a name has.
 *
 * <p>Any thread. The threads that look up end by themselves.
 */
public final class HostAddresses {
    private static final int THREADS_MAX = 64;
    private static final long IDLE_S = 10;
    private static final long AGAIN_NS = TimeUnit.SECONDS.toNanos(1);

    /** The name server, or what stands for it. */
    @FunctionalInterface
    public interface Lookup {
        /**
         * May take long.
         *
         * @param host a name.
         * @return its addresses, at least one.
         * @throws UnknownHostException when it has none, or nobody can say.
         */
        InetAddress[] find(String host) throws UnknownHostException;
    }

    /** What is known of one name. Whoever changed {@code looking} to true writes the rest. */
    private static final class Host {
        private volatile InetAddress address;
        private volatile boolean looking;
        private volatile long lookedNs;
    }

    private final Lookup lookup;
    private final NanoClock clock;
    private final Map<String, Host> hosts = new ConcurrentHashMap<>();
    private final ThreadPoolExecutor threads;

    /**
     * @param lookup finds addresses.
     * @param clock  monotonic.
     */
    public HostAddresses(final Lookup lookup, final NanoClock clock) {
        this.lookup = lookup;
        this.clock = clock;
        threads = new ThreadPoolExecutor(0, THREADS_MAX, IDLE_S, TimeUnit.SECONDS, new SynchronousQueue<>(), task -> {
            final Thread thread = new Thread(task, "cairn-names");
            thread.setDaemon(true);
            return thread;
        });
    }

    /**
     * Without waiting.
     *
     * @param endpoint HOST:PORT, which makes sense.
     * @return the same with the host's address; null while that is not known.
     */
    public String place(final String endpoint) {
        final String name = Endpoints.host(endpoint);
        if (Endpoints.isAddress(name)) {
            return endpoint;
        }
        final Host host = hosts.computeIfAbsent(name, any -> new Host());
        if (!host.looking && (host.lookedNs == 0 || clock.nanoTime() - host.lookedNs > AGAIN_NS)) {
            host.looking = true;
            try {
                threads.execute(() -> lookUp(name, host));
            } catch (final RejectedExecutionException | OutOfMemoryError ex) {
                // No thread is to be had: whoever asks again tries again.
                host.looking = false;
            }
        }
        return place(host, endpoint);
    }

    /**
     * For who may wait: a member that starts, for its own name.
     *
     * @param endpoint HOST:PORT, which makes sense.
     * @return the same with the host's address; null when nobody knows it.
     */
    public String awaitPlace(final String endpoint) {
        final String name = Endpoints.host(endpoint);
        if (Endpoints.isAddress(name)) {
            return endpoint;
        }
        final Host host = hosts.computeIfAbsent(name, any -> new Host());
        if (host.address == null) {
            lookUp(name, host);
        }
        return place(host, endpoint);
    }

    /** @return an instance with the same name server that knows no address. */
    HostAddresses emptyCopy() {
        return new HostAddresses(lookup, clock);
    }

    /** Ends the threads now, or when their name server answers. Known addresses stay. */
    public void close() {
        threads.shutdown();
    }

    private static String place(final Host host, final String endpoint) {
        final InetAddress address = host.address;
        return address == null ? null : Endpoints.of(address.getHostAddress(), Endpoints.port(endpoint));
    }

    private void lookUp(final String name, final Host host) {
        try {
            final InetAddress[] found = lookup.find(name);
            if (host.address == null || !Arrays.asList(found).contains(host.address)) {
                host.address = found[0];
            }
        } catch (final UnknownHostException | RuntimeException ex) {
            // It stays where it was, or unknown; somebody will ask again.
        } finally {
            // Zero means never.
            host.lookedNs = clock.nanoTime() | 1;
            host.looking = false;
        }
    }
}
