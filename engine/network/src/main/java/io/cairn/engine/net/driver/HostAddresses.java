package io.cairn.engine.net.driver;

import io.cairn.engine.net.Endpoints;
import io.cairn.threads.Threads;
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
 * A non-blocking DNS cache for threads that carry messages. An unresponsive name server blocks each lookup for seconds, so lookups run on background
 * threads, one for each name. A caller gets the last known address. Its call also starts a refresh, at most once a second, so a host that has moved
 * is found again.
 *
 * <p>A failed lookup keeps the cached address. So does a successful one, if the cached address is still among the name's addresses.
 *
 * <p>Thread-safe. Idle lookup threads exit by themselves.
 */
public final class HostAddresses {
    private static final int THREADS_MAX = 64;
    private static final long IDLE_S = 10;
    private static final long REFRESH_NS = TimeUnit.SECONDS.toNanos(1);

    /** Resolves host names. Tests substitute their own implementation. */
    @FunctionalInterface
    public interface Lookup {
        /**
         * Returns at least one address for the host name. May block for a long time.
         *
         * @throws UnknownHostException if the name has no address or the name server does not answer.
         */
        InetAddress[] find(String host) throws UnknownHostException;
    }

    /** The cache entry of one name. Only the lookup that set {@code isResolving} to true writes the other fields. */
    private static final class Host {
        private volatile InetAddress address;
        private volatile boolean isResolving;
        private volatile long resolvedNs;
    }

    private final Lookup lookup;
    private final NanoClock clock;
    private final Map<String, Host> hosts = new ConcurrentHashMap<>();
    private final ThreadPoolExecutor threads;

    /** Creates an empty cache. The clock must be monotonic. */
    public HostAddresses(final Lookup lookup, final NanoClock clock) {
        this.lookup = lookup;
        this.clock = clock;
        threads =
            new ThreadPoolExecutor(0, THREADS_MAX, IDLE_S, TimeUnit.SECONDS, new SynchronousQueue<>(), task -> Threads.daemon(task, "cairn-names"));
    }

    /** Converts a valid HOST:PORT to ADDRESS:PORT without blocking. Returns null while the host is unresolved. */
    public String resolve(final String endpoint) {
        final String name = Endpoints.host(endpoint);
        if (Endpoints.isAddress(name)) {
            return endpoint;
        }
        final Host host = hosts.computeIfAbsent(name, any -> new Host());
        if (!host.isResolving && (host.resolvedNs == 0 || clock.nanoTime() - host.resolvedNs > REFRESH_NS)) {
            host.isResolving = true;
            try {
                threads.execute(() -> lookUp(name, host));
            } catch (final RejectedExecutionException | OutOfMemoryError ex) {
                // No lookup thread is available. The next call tries again.
                host.isResolving = false;
            }
        }
        return resolve(host, endpoint);
    }

    /**
     * Like {@link #resolve(String)}, but blocks for the lookup if no address is cached. A starting member uses it for its own name.
     *
     * @return ADDRESS:PORT, or null if the host cannot be resolved.
     */
    public String awaitResolved(final String endpoint) {
        final String name = Endpoints.host(endpoint);
        if (Endpoints.isAddress(name)) {
            return endpoint;
        }
        final Host host = hosts.computeIfAbsent(name, any -> new Host());
        if (host.address == null) {
            lookUp(name, host);
        }
        return resolve(host, endpoint);
    }

    /** Returns a new, empty cache that uses the same resolver. */
    HostAddresses emptyCopy() {
        return new HostAddresses(lookup, clock);
    }

    /** Stops the lookup threads; a running lookup finishes first. Cached addresses remain available. */
    public void close() {
        threads.shutdown();
    }

    private static String resolve(final Host host, final String endpoint) {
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
            // Keep the cached address, if there is one. A later call retries the lookup.
        } finally {
            // Set the low bit, because 0 means that no lookup has run.
            host.resolvedNs = clock.nanoTime() | 1;
            host.isResolving = false;
        }
    }
}
