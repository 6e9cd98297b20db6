package io.cairn.engine.net.driver;

import org.agrona.CloseHelper;
import org.agrona.LangUtil;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.DatagramChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Sleeps until a receive socket of a media driver in invoker mode is readable, so that the thread uses no CPU while idle and still reacts
 * immediately. The driver reads the sockets itself without blocking; each socket is registered both with the driver's selector and with this one.
 * Owned by the thread that invokes the driver, and any thread may wake it.
 */
final class SocketSelector implements Sleeper, AutoCloseable {
    private static final Consumer<SelectionKey> IGNORE_KEY = key -> { };

    private final Selector selector;

    SocketSelector() {
        try {
            selector = Selector.open();
        } catch (final IOException ex) {
            throw new UncheckedIOException(ex);
        }
    }

    void add(final DatagramChannel socket) {
        try {
            socket.register(selector, SelectionKey.OP_READ);
        } catch (final ClosedChannelException ex) {
            LangUtil.rethrowUnchecked(ex);
        }
    }

    @Override
    public void sleep(final long maxNs) {
        try {
            selector.select(IGNORE_KEY, Math.max(1, TimeUnit.NANOSECONDS.toMillis(maxNs)));
        } catch (final IOException ex) {
            LangUtil.rethrowUnchecked(ex);
        }
    }

    @Override
    public void wake() {
        selector.wakeup();
    }

    /** Deregisters closed sockets. The JDK frees a socket's port only after every selector has deregistered it. */
    void deregisterClosed() {
        try {
            if (selector.isOpen()) {
                selector.selectNow(IGNORE_KEY);
            }
        } catch (final IOException ex) {
            LangUtil.rethrowUnchecked(ex);
        }
    }

    @Override
    public void close() {
        CloseHelper.close(selector);
    }
}
