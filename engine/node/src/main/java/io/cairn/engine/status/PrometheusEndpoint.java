package io.cairn.engine.status;

import io.cairn.threads.Threads;
import org.agrona.CloseHelper;
import org.agrona.concurrent.status.CountersReader;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.net.UnknownHostException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Serves the counters at {@code /metrics} in the Prometheus text format. It uses non-blocking I/O on its own thread, so a slow client delays neither
 * other clients nor the agents. A connection is dropped after ten seconds, or once {@value #CONNECTIONS_MAX} newer ones are open. Close the endpoint
 * before the counters that it reads.
 *
 * <p>It does not use the JDK's {@code HttpServer}. That server blocks a thread for each slow client, and only JVM-wide system properties limit its
 * connections and their duration, which a library must not set. It also needs the module {@code jdk.httpserver}, which runtime images that were
 * linked for Cairn lack.
 *
 * @hidden
 */
public final class PrometheusEndpoint implements AutoCloseable {
    static final int CONNECTIONS_MAX = 32;

    private static final long EXCHANGE_MAX_NS = TimeUnit.SECONDS.toNanos(10);
    private static final long SELECT_TIMEOUT_MS = 1_000;
    private static final long ACCEPT_BACKOFF_NS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long CLOSE_TIMEOUT_S = 10;

    private final CountersReader reader;
    private final ServerSocketChannel server;
    private final Selector selector;
    private final long exchangeMaxNs;
    private final int port;
    private final Thread thread;
    /** The open connections, oldest first. */
    private final Deque<MetricsExchange> exchanges = new ArrayDeque<>();
    private volatile boolean isRunning = true;

    private PrometheusEndpoint(final CountersReader reader, final ServerSocketChannel server, final Selector selector, final long exchangeMaxNs)
        throws IOException {
        this.reader = reader;
        this.exchangeMaxNs = exchangeMaxNs;
        this.server = server;
        this.selector = selector;
        port = ((InetSocketAddress)server.getLocalAddress()).getPort();
        thread = Threads.daemon(this::serve, "cairn-prometheus");
    }

    /**
     * Starts an endpoint that serves the given counters.
     *
     * @param bind the address to listen on.
     * @param port the port to listen on; 0 selects a free one.
     * @throws StatusException if the address cannot be bound.
     */
    public static PrometheusEndpoint launch(final CountersReader reader, final String bind, final int port) {
        return launch(reader, bind, port, EXCHANGE_MAX_NS);
    }

    static PrometheusEndpoint launch(final CountersReader reader, final String bind, final int port, final long exchangeMaxNs) {
        ServerSocketChannel server = null;
        Selector selector = null;
        try {
            final InetAddress address = InetAddress.getByName(bind);
            server = ServerSocketChannel.open();
            server.setOption(StandardSocketOptions.SO_REUSEADDR, true);
            server.bind(new InetSocketAddress(address, port));
            server.configureBlocking(false);
            selector = Selector.open();
            server.register(selector, SelectionKey.OP_ACCEPT);
            final PrometheusEndpoint endpoint = new PrometheusEndpoint(reader, server, selector, exchangeMaxNs);
            endpoint.thread.start();
            return endpoint;
        } catch (final UnknownHostException ex) {
            throw new StatusException("prometheus.bind=" + bind + " is not an address of this machine: use one such as 127.0.0.1");
        } catch (final IOException ex) {
            CloseHelper.quietCloseAll(selector, server);
            throw new StatusException("prometheus.port=" + port + ": cannot listen on " + bind + ":" + port + " (" + ex.getMessage() +
                "); use another port, or 0 to turn the endpoint off");
        }
    }

    /** Returns the port that the endpoint listens on. */
    public int port() {
        return port;
    }

    private void serve() {
        try {
            while (isRunning) {
                try {
                    serveSelected();
                } catch (final OutOfMemoryError ex) {
                    // The keys stay selected, so the next iteration serves them.
                    LockSupport.parkNanos(ACCEPT_BACKOFF_NS);
                }
            }
        } catch (final IOException ex) {
            throw new StatusException("the Prometheus endpoint ends: " + ex.getMessage());
        } finally {
            exchanges.forEach(MetricsExchange::close);
            CloseHelper.quietCloseAll(server, selector);
        }
    }

    private void serveSelected() throws IOException {
        selector.select(exchanges.isEmpty() ? 0 : SELECT_TIMEOUT_MS);
        final long nowNs = System.nanoTime();
        for (final SelectionKey key : selector.selectedKeys()) {
            if (key.attachment() instanceof final MetricsExchange exchange) {
                exchange.advance(reader);
            } else {
                accept(nowNs);
            }
        }
        selector.selectedKeys().clear();
        exchanges.removeIf(exchange -> exchange.isDone(nowNs));
    }

    /** Accepts a connection. Pauses after a failure, such as running out of file descriptors, to avoid a busy loop. */
    private void accept(final long nowNs) {
        try {
            final SocketChannel channel = server.accept();
            if (channel == null) {
                return;
            }
            if (exchanges.size() == CONNECTIONS_MAX) {
                exchanges.removeFirst().close();
            }
            exchanges.addLast(new MetricsExchange(channel, selector, nowNs + exchangeMaxNs));
        } catch (final IOException ex) {
            LockSupport.parkNanos(ACCEPT_BACKOFF_NS);
        }
    }

    /** Stops listening and waits for the endpoint's thread to exit. The counters may then be unmapped. */
    @Override
    public void close() {
        isRunning = false;
        if (selector.isOpen()) {
            selector.wakeup();
        }
        boolean interrupted = false;
        boolean isOver = false;
        while (!isOver) {
            try {
                thread.join(TimeUnit.SECONDS.toMillis(CLOSE_TIMEOUT_S));
                if (thread.isAlive()) {
                    throw new StatusException("the Prometheus endpoint is still answering after " + CLOSE_TIMEOUT_S + " s");
                }
                isOver = true;
            } catch (final InterruptedException ex) {
                interrupted = true;
            }
        }
        Threads.keepInterrupt(interrupted);
    }
}
