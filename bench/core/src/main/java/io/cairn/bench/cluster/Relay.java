package io.cairn.bench.cluster;

import io.cairn.bench.process.BackgroundLoop;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.StandardProtocolFamily;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ToIntFunction;

/**
 * Puts members on the loopback behind a {@link NetworkPath}. The relay takes a member's advertised ports, and forwards to the ports that the member
 * binds, as a NAT does. It needs no privileges.
 *
 * <p>Each member has one link. All that members and clients send to its ports shares one direction. All that it sends back from those ports, which is
 * replies to clients and flow control, shares the other. A datagram crosses exactly one link.
 *
 * <p>One thread of its own forwards. It allocates nothing for a datagram, although the JDK creates an address when a port's sender changes.
 */
public final class Relay implements AutoCloseable {
    private static final String HOST = "127.0.0.1";
    private static final int MEMBER_PORTS = 4;
    private static final int SOCKET_BUFFER_LENGTH = 1 << 22;
    private static final int BURST_MAX = 64;
    private static final long SELECT_MAX_MS = 100;
    private static final long PARK_MIN_NS = 50_000;
    /** A datagram that arrives while the thread is parked is late by at most this fraction of the round trip. */
    private static final int PARKS_PER_ROUND_TRIP = 40;

    /** Datagrams that were forwarded, dropped at random, and dropped by a full queue. */
    public record Counts(long delayed, long lost, long overflowed) {
        public Counts plus(final Counts other) {
            return new Counts(delayed + other.delayed, lost + other.lost, overflowed + other.overflowed);
        }

        @Override
        public String toString() {
            return String.format(Locale.ROOT, "%,d datagrams were delayed, %,d dropped at random and %,d by a full queue", delayed, lost, overflowed);
        }
    }

    private record Route(DatagramChannel through, SocketAddress to) {
    }

    /** Where the datagrams of one socket go: into a line, with a route that depends on their sender. */
    private record Inlet(DelayLine line, ToIntFunction<SocketAddress> routeOfSender) {
    }

    private final SplittableRandom random;
    private final Selector selector;
    private final List<DelayLine> lines = new CopyOnWriteArrayList<>();
    private final List<Route> routes = new ArrayList<>();
    private final ByteBuffer datagram = ByteBuffer.allocateDirect(DelayLine.DATAGRAM_LENGTH_MAX);
    private final AtomicLongArray counts = new AtomicLongArray(DelayLine.Outcome.values().length);
    private final Consumer<SelectionKey> onReadable = this::receive;
    private final BackgroundLoop loop = new BackgroundLoop("relay", this::doWork);
    private volatile NetworkPath path;

    public Relay(final NetworkPath path) {
        this.path = path;
        random = new SplittableRandom(path.seed());
        try {
            selector = Selector.open();
        } catch (final IOException ex) {
            throw new UncheckedIOException(ex);
        }
        loop.start();
    }

    /** Adds the link of the member with this advertised HOST:PORT, and returns the HOST:PORT that the member must bind. */
    public String addMember(final String address) {
        final int port = Integer.parseInt(address.substring(address.lastIndexOf(':') + 1));
        final DelayLine inbound = new DelayLine(path, random.split(), this::send);
        final DelayLine outbound = new DelayLine(path, random.split(), this::send);
        lines.addAll(List.of(inbound, outbound));
        for (int i = 0; i < MEMBER_PORTS; i++) {
            final SocketAddress member = new InetSocketAddress(HOST, port + MEMBER_PORTS + i);
            final Map<SocketAddress, Integer> flows = new HashMap<>();
            listen(port + i, front -> {
                final Function<SocketAddress, Integer> newFlow = sender -> addFlow(new Route(front, sender), outbound, member);
                return new Inlet(inbound, sender -> flows.computeIfAbsent(sender, newFlow));
            });
        }
        selector.wakeup();
        return HOST + ':' + (port + MEMBER_PORTS);
    }

    /** Applies another path to the datagrams that arrive from now on. They do not overtake earlier ones. */
    public void changePath(final NetworkPath changed) {
        path = changed;
        lines.forEach(line -> line.changePath(changed));
    }

    /** Gives a sender a socket of its own, by which the member tells it from others. Returns the route to the member. */
    private int addFlow(final Route toSender, final DelayLine outbound, final SocketAddress member) {
        final int back = routes.size();
        routes.add(toSender);
        routes.add(new Route(listen(0, socket -> new Inlet(outbound, sender -> back)), member));
        return back + 1;
    }

    private DatagramChannel listen(final int port, final Function<DatagramChannel, Inlet> inlet) {
        DatagramChannel socket = null;
        try {
            socket = DatagramChannel.open(StandardProtocolFamily.INET);
            socket.setOption(StandardSocketOptions.SO_RCVBUF, SOCKET_BUFFER_LENGTH).bind(new InetSocketAddress(HOST, port));
            socket.configureBlocking(false).register(selector, SelectionKey.OP_READ, inlet.apply(socket));
            return socket;
        } catch (final IOException ex) {
            CloseHelper.quietClose(socket);
            throw new UncheckedIOException("the relay cannot listen on " + HOST + ':' + port + ": " + ex.getMessage(), ex);
        }
    }

    private void doWork() {
        long waitNs = Long.MAX_VALUE;
        final long nowNs = System.nanoTime();
        for (int i = 0; i < lines.size(); i++) {
            waitNs = Math.min(waitNs, lines.get(i).release(nowNs));
        }
        waitNs -= System.nanoTime() - nowNs;
        try {
            // A selector waits only for whole milliseconds.
            final long waitMs = TimeUnit.NANOSECONDS.toMillis(waitNs);
            if (waitMs > 0) {
                selector.select(onReadable, Math.min(waitMs, SELECT_MAX_MS));
            } else if (selector.selectNow(onReadable) == 0) {
                LockSupport.parkNanos(Math.min(waitNs, Math.max(PARK_MIN_NS, path.roundTripNs() / PARKS_PER_ROUND_TRIP)));
            }
        } catch (final IOException ex) {
            throw new UncheckedIOException(ex);
        }
    }

    private void receive(final SelectionKey key) {
        final Inlet inlet = (Inlet) key.attachment();
        try {
            for (int i = 0; i < BURST_MAX; i++) {
                final SocketAddress sender = ((DatagramChannel) key.channel()).receive(datagram.clear());
                if (sender == null) {
                    return;
                }
                final int route = inlet.routeOfSender.applyAsInt(sender);
                counts.incrementAndGet(inlet.line.offer(route, datagram, datagram.position(), System.nanoTime()).ordinal());
            }
        } catch (final IOException ex) {
            throw new UncheckedIOException(ex);
        }
    }

    private void send(final int route, final DirectBuffer buffer, final int offset, final int length) {
        buffer.getBytes(offset, datagram.clear(), length);
        try {
            routes.get(route).through.send(datagram.flip(), routes.get(route).to);
        } catch (final IOException ex) {
            throw new UncheckedIOException(ex);
        }
    }

    /** Returns the counts of all links together. Throws if the relay has failed. */
    public Counts counts() {
        loop.checkFailure();
        return new Counts(counts.get(DelayLine.Outcome.DELAYED.ordinal()), counts.get(DelayLine.Outcome.LOST.ordinal()),
            counts.get(DelayLine.Outcome.OVERFLOWED.ordinal()));
    }

    @Override
    public void close() {
        try {
            loop.stop();
        } finally {
            if (selector.isOpen()) {
                CloseHelper.quietCloseAll(selector.keys().stream().map(SelectionKey::channel).toList());
                CloseHelper.quietClose(selector);
            }
        }
    }
}
