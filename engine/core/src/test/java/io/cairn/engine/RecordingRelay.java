package io.cairn.engine;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntPredicate;

/**
 * Stands between members, where an eavesdropper would: takes datagrams at {@link #ADDRESS}, hands them on to the same port of 127.0.0.1, and their
 * answers back, and remembers the first of them.
 */
public final class RecordingRelay implements AutoCloseable {
    /** Where members look for each other; they listen on 127.0.0.1. */
    public static final String ADDRESS = "127.0.0.2";

    private static final int DATAGRAM_MAX = 65_536;
    private static final int RECORDS_MAX = 20_000;

    /** One datagram that went to a member. */
    record Heard(int port, byte[] bytes) {
    }

    /** A way through: from one sender's socket to a port, or back. */
    private record Way(DatagramChannel back, SocketAddress sender, int port) {
    }

    private final Selector selector;
    private final Map<String, DatagramChannel> ways = new HashMap<>();
    private final List<Heard> heard = new ArrayList<>();
    private final ByteBuffer buffer = ByteBuffer.allocateDirect(DATAGRAM_MAX);
    private final Thread thread = new Thread(this::run, "relay");
    private volatile IntPredicate isDropped = port -> false;
    private volatile boolean isOver;

    public RecordingRelay(final List<Integer> ports) throws IOException {
        selector = Selector.open();
        for (final int port : ports) {
            final DatagramChannel channel = DatagramChannel.open();
            channel.configureBlocking(false);
            channel.bind(new InetSocketAddress(ADDRESS, port));
            channel.register(selector, SelectionKey.OP_READ, new Way(null, null, port));
        }
        thread.setDaemon(true);
        thread.start();
    }

    private void run() {
        try {
            while (!isOver) {
                selector.select(key -> {
                    try {
                        carry((DatagramChannel)key.channel(), (Way)key.attachment());
                    } catch (final IOException ex) {
                        // The other side is not there, or has no room: a loss.
                        LockSupport.parkNanos(1_000);
                    }
                }, 100);
            }
        } catch (final IOException ex) {
            throw new UncheckedIOException(ex);
        }
    }

    private void carry(final DatagramChannel from, final Way way) throws IOException {
        buffer.clear();
        final SocketAddress sender = from.receive(buffer);
        if (sender == null || isDropped.test(way.port())) {
            return;
        }
        buffer.flip();
        if (way.back() != null) {
            way.back().send(buffer, way.sender());
            return;
        }
        final byte[] bytes = new byte[buffer.remaining()];
        buffer.duplicate().get(bytes);
        synchronized (heard) {
            if (heard.size() < RECORDS_MAX) {
                heard.add(new Heard(way.port(), bytes));
            }
        }
        final String name = sender + ">" + way.port();
        DatagramChannel on = ways.get(name);
        if (on == null) {
            on = DatagramChannel.open();
            on.configureBlocking(false);
            on.bind(new InetSocketAddress("127.0.0.1", 0));
            on.register(selector, SelectionKey.OP_READ, new Way(from, sender, way.port()));
            ways.put(name, on);
        }
        on.send(buffer, new InetSocketAddress("127.0.0.1", way.port()));
    }

    /** @param value asked on the relay's thread for every datagram to or from a member's port. */
    public void drop(final IntPredicate value) {
        isDropped = value;
    }

    /** @return what went to members so far, up to some thousands. */
    List<Heard> heard() {
        synchronized (heard) {
            return List.copyOf(heard);
        }
    }

    @Override
    public void close() {
        isOver = true;
        selector.wakeup();
        try {
            thread.join();
            for (final SelectionKey key : selector.keys()) {
                key.channel().close();
            }
            selector.close();
        } catch (final InterruptedException ex) {
            Thread.currentThread().interrupt();
        } catch (final IOException ex) {
            throw new UncheckedIOException(ex);
        }
    }
}
