package io.cairn.engine.net.peer;

import io.aeron.Image;
import io.cairn.engine.net.Endpoints;
import io.cairn.engine.net.tls.FrameSink;
import io.cairn.engine.net.tls.TlsCause;
import io.cairn.engine.net.tls.TlsEnd;
import io.cairn.engine.net.tls.TlsFrame;
import io.cairn.engine.net.tls.TlsSession;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The receiving ends of the TLS sessions on one of a member's ports; {@link TlsSender} shows the protocol. There is one session for each Aeron
 * image and not for each member, so an unauthenticated peer that uses a member's id cannot end that member's session.
 *
 * <p>Owner: the thread that polls the port.
 */
final class TlsReceiver {
    private static final int IMAGES_MAX = 128;
    /** Frames go back over the streams that Raft needs, so an unauthenticated image gets few answers and few handshakes. */
    private static final long ANSWER_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(15);
    private static final long HANDSHAKE_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final byte[] NOTHING = {};
    private static final DirectBuffer EMPTY = new UnsafeBuffer(NOTHING);

    /** What the receiver needs to know of other members. */
    interface Members {
        /** @return the endpoint that the member's certificate must be valid for, given the one that it claims; null to ignore the member. */
        String endpointOf(int member, String claimed);

        /** @return the way back to the member at that endpoint; null while there is none. */
        FrameSink returnPath(int member, String endpoint);

        /** The member has authenticated on the image with that Aeron session id. */
        void onAuthenticated(int member, String endpoint, int aeronSessionId);

        /** @return false to get the message again. */
        boolean onMessage(int member, DirectBuffer buffer, int length);
    }

    private final TlsStream stream;
    private final Members members;
    private final List<Inbound> images = new ArrayList<>();
    private volatile long refusedCount;

    TlsReceiver(final TlsStream stream, final Members members) {
        this.stream = stream;
        this.members = members;
    }

    /** @return false if the frame must be offered again, because an earlier message of its image is still waiting. */
    boolean onFrame(final DirectBuffer buffer, final int offset, final int length, final Image image, final long nowNs) {
        final boolean isOwn = stream.isAddressed(buffer, offset) && TlsFrame.stream(buffer, offset) == stream.id();
        final Inbound inbound = isOwn ? inboundOf(image, nowNs) : null;
        if (inbound == null) {
            refusedCount++;
        } else if (TlsFrame.kind(buffer, offset) == TlsFrame.OPEN) {
            inbound.onOpen(buffer, offset, length, nowNs);
        } else if (!inbound.isOf(buffer, offset)) {
            refusedCount++;
            inbound.onUnknownSession(buffer, offset, nowNs);
        } else if (inbound.session.isHolding()) {
            return false;
        } else {
            inbound.session.receive(buffer, offset, length);
            inbound.session.poll(inbound);
        }
        return true;
    }

    private Inbound inboundOf(final Image image, final long nowNs) {
        for (int i = 0; i < images.size(); i++) {
            if (images.get(i).image == image) {
                return images.get(i);
            }
        }
        if (images.size() == IMAGES_MAX) {
            return null;
        }
        images.add(new Inbound(image, nowNs));
        return images.get(images.size() - 1);
    }

    /** Advances handshakes, and delivers messages that were declined before. @return amount of work done. */
    int doWork(final long nowNs) {
        int work = 0;
        for (int i = images.size() - 1; i >= 0; i--) {
            final Inbound inbound = images.get(i);
            if (inbound.image.isClosed()) {
                images.remove(i).end();
            } else if (inbound.session != null) {
                work += inbound.doWork(nowNs);
            }
        }
        return work;
    }

    /** @return frames that belonged to no session. Any thread. */
    long refusedCount() {
        return refusedCount;
    }

    /** Ends all sessions. */
    void clear() {
        images.forEach(Inbound::end);
        images.clear();
    }

    /** One image, and its session if it has one. */
    private final class Inbound implements TlsSession.Handler {
        private final Image image;
        private TlsSession session;
        private TlsFrame frames;
        private int member;
        private String endpoint;
        private boolean isAuthenticated;
        private boolean isConfirmed;
        private long openedNs;
        private long answeredNs;

        private Inbound(final Image image, final long nowNs) {
            this.image = image;
            openedNs = nowNs - HANDSHAKE_INTERVAL_NS;
            answeredNs = nowNs - ANSWER_INTERVAL_NS;
        }

        private boolean isOf(final DirectBuffer buffer, final int offset) {
            return session != null && TlsFrame.session(buffer, offset) == frames.session();
        }

        private void onOpen(final DirectBuffer buffer, final int offset, final int length, final long nowNs) {
            if (!isOf(buffer, offset) && (isAuthenticated || nowNs - openedNs >= HANDSHAKE_INTERVAL_NS)) {
                begin(buffer, offset, length, nowNs);
            }
            if (isOf(buffer, offset)) {
                final FrameSink path = mayAnswer(nowNs) ? members.returnPath(member, endpoint) : null;
                if (path != null) {
                    frames.send(path, TlsFrame.OPEN, NOTHING);
                    openedNs = nowNs;
                }
            }
        }

        private void begin(final DirectBuffer buffer, final int offset, final int length, final long nowNs) {
            end();
            final byte[] bytes = new byte[length - TlsFrame.HEADER_LENGTH];
            buffer.getBytes(offset + TlsFrame.HEADER_LENGTH, bytes);
            final String claimed = Endpoints.decode(bytes);
            member = TlsFrame.from(buffer, offset);
            endpoint = claimed == null ? null : members.endpointOf(member, claimed);
            isAuthenticated = false;
            isConfirmed = false;
            if (endpoint != null) {
                frames = framesOf(buffer, offset);
                session = stream.newSession(TlsEnd.RECEIVER, member, endpoint, frames);
                openedNs = nowNs;
            }
        }

        /** This member has restarted or lost the image, so the sender is told to open a new session. */
        private void onUnknownSession(final DirectBuffer buffer, final int offset, final long nowNs) {
            if (TlsFrame.kind(buffer, offset) == TlsFrame.DATA && mayAnswer(nowNs)) {
                final FrameSink path = members.returnPath(TlsFrame.from(buffer, offset), null);
                if (path != null) {
                    framesOf(buffer, offset).sendClose(path, TlsCause.INTERRUPTED);
                }
            }
        }

        private TlsFrame framesOf(final DirectBuffer buffer, final int offset) {
            return new TlsFrame(TlsEnd.RECEIVER, stream.selfId(), TlsFrame.from(buffer, offset), stream.id(), TlsFrame.session(buffer, offset));
        }

        private boolean mayAnswer(final long nowNs) {
            final boolean may = nowNs - answeredNs >= ANSWER_INTERVAL_NS;
            answeredNs = may ? nowNs : answeredNs;
            return may;
        }

        private int doWork(final long nowNs) {
            int work = session.poll(this);
            if (session.isOpen() && !isAuthenticated) {
                isAuthenticated = true;
                members.onAuthenticated(member, endpoint, image.sessionId());
            }
            if (isConfirmed && session.isOpen() && session.isFlushed()) {
                return work;
            }
            final FrameSink path = members.returnPath(member, endpoint);
            if (path != null) {
                work += session.flush(path);
                isConfirmed = isConfirmed || session.send(path, EMPTY, 0, EMPTY, 0, 0);
            }
            if (session.failure() != null) {
                stream.report(member, session.failure(), nowNs);
                if (path != null) {
                    session.sendFailure(path);
                }
                end();
            } else if (!isAuthenticated && nowNs - openedNs > TlsStream.HANDSHAKE_NS) {
                end();
            }
            return work;
        }

        @Override
        public boolean onMessage(final DirectBuffer buffer, final int length) {
            return members.onMessage(member, buffer, length);
        }

        private void end() {
            if (session != null) {
                session.close();
                session = null;
            }
        }
    }
}
