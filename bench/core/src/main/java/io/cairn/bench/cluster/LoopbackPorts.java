package io.cairn.bench.cluster;

import org.agrona.CloseHelper;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;

/** Finds unused ports on the loopback interface. */
public final class LoopbackPorts {
    private static final int FIRST = 20_000;
    private static final int COUNT = 12_000;
    private static final int PRIME = 31;

    private LoopbackPorts() {
    }

    /**
     * Returns the first of {@code count} consecutive ports that are currently free. The search starts at a pseudo-random position, so that concurrent
     * processes rarely collide.
     */
    public static int findFree(final int count) {
        final int rows = COUNT / count;
        final int start = (int) ((ProcessHandle.current().pid() * PRIME + System.nanoTime() / 1_000) % rows);
        for (int i = 0; i < rows; i++) {
            final int port = FIRST + (start + i) % rows * count;
            if (areFree(port, count)) {
                return port;
            }
        }
        throw new IllegalStateException("no " + count + " free UDP ports in a row between " + FIRST + " and " + (FIRST + COUNT));
    }

    /** Returns distinct TCP ports that are currently free. */
    public static List<Integer> findFreeTcp(final int count) {
        final List<ServerSocket> sockets = new ArrayList<>();
        try {
            while (sockets.size() < count) {
                sockets.add(new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1")));
            }
            return sockets.stream().map(ServerSocket::getLocalPort).toList();
        } catch (final IOException ex) {
            throw new UncheckedIOException("no TCP port on the loopback is free", ex);
        } finally {
            CloseHelper.quietCloseAll(sockets);
        }
    }

    private static boolean areFree(final int port, final int count) {
        for (int i = 0; i < count; i++) {
            try (DatagramSocket socket = new DatagramSocket(null)) {
                socket.bind(new InetSocketAddress("127.0.0.1", port + i));
            } catch (final IOException ex) {
                return false;
            }
        }
        return true;
    }
}
