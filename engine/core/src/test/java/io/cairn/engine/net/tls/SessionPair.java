package io.cairn.engine.net.tls;

import io.cairn.engine.fixture.Members;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;

import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Both ends of a TLS session, joined by two queues and driven by the test's thread. */
final class SessionPair implements AutoCloseable {
    /** One end, with the frames that it has sent and the other has not taken yet. */
    static final class End implements FrameSink, TlsSession.Handler {
        final Deque<byte[]> wire = new ArrayDeque<>();
        final List<byte[]> received = new ArrayList<>();
        final List<String> log = new CopyOnWriteArrayList<>();
        final TlsService service;
        final TlsSession session;
        int framesMax = Integer.MAX_VALUE;
        boolean declines;
        volatile long skewMs;
        private boolean hasSentFailure;

        End(final TlsSettings settings, final TlsEnd end, final TlsPeer peer) {
            final TlsPeer self = end == TlsEnd.CLIENT ? null : new TlsPeer("this member", null);
            service = new TlsService(settings, self, (isWarning, line) -> log.add(line), () -> System.currentTimeMillis() + skewMs);
            service.start();
            session = new TlsSession(service, end, peer, new TlsFrame(end, 0, 0, 0, 1), MESSAGE_BYTES_MAX, () -> { });
        }

        boolean send(final byte[] message) {
            final int split = Math.min(8, message.length);
            return session.send(this, new UnsafeBuffer(message), split, new UnsafeBuffer(message), split, message.length - split);
        }

        private void doWork(final End other) {
            while (!other.wire.isEmpty() && !session.hasDeferredMessage()) {
                final byte[] frame = other.wire.remove();
                session.receive(new UnsafeBuffer(frame), 0, frame.length);
                session.poll(this);
            }
            session.poll(this);
            session.flush(this);
            hasSentFailure = hasSentFailure || session.failure() != null && session.sendFailure(this);
        }

        @Override
        public int frameBytesMax() {
            return 480;
        }

        @Override
        public boolean offer(final DirectBuffer header, final DirectBuffer payload, final int offset, final int length) {
            final byte[] frame = new byte[header.capacity() + length];
            assertTrue(frame.length <= frameBytesMax());
            header.getBytes(0, frame, 0, header.capacity());
            payload.getBytes(offset, frame, header.capacity(), length);
            return wire.size() < framesMax && wire.add(frame);
        }

        @Override
        public boolean onMessage(final DirectBuffer buffer, final int length) {
            final byte[] message = new byte[length];
            buffer.getBytes(0, message);
            return !declines && received.add(message);
        }
    }

    static final int MESSAGE_BYTES_MAX = 1 << 20;

    final End client;
    final End server;

    /** A client's connection to the member at 127.0.0.1, or a stream between two members there. */
    SessionPair(final TlsSettings ofClient, final TlsSettings ofServer, final boolean isBetweenMembers) {
        this(ofClient, ofServer, isBetweenMembers, "127.0.0.1");
    }

    SessionPair(final TlsSettings ofClient, final TlsSettings ofServer, final boolean isBetweenMembers, final String host) {
        client = new End(ofClient, isBetweenMembers ? TlsEnd.SENDER : TlsEnd.CLIENT, TlsPeer.member("1", host + ":24000"));
        server = isBetweenMembers ? new End(ofServer, TlsEnd.RECEIVER, TlsPeer.member("0", host + ":24010")) :
            new End(ofServer, TlsEnd.GATEWAY, new TlsPeer("the client", null));
    }

    void doWork() {
        client.doWork(server);
        server.doWork(client);
    }

    void await(final BooleanSupplier condition) {
        Members.await(() -> {
            doWork();
            return condition.getAsBoolean();
        });
    }

    SessionPair open() {
        await(() -> client.session.isOpen() && server.session.isOpen() || server.session.failure() != null);
        assertNull(server.session.failure());
        return this;
    }

    SessionPair awaitFailure() {
        await(() -> client.session.failure() != null && server.session.failure() != null);
        return this;
    }

    @Override
    public void close() {
        CloseHelper.closeAll(client.service, server.service);
    }
}
