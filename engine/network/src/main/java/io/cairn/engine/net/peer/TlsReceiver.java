package io.cairn.engine.net.peer;

import io.aeron.Image;
import io.cairn.engine.net.Endpoints;
import io.cairn.engine.net.tls.FrameSink;
import io.cairn.engine.net.tls.TlsCause;
import io.cairn.engine.net.tls.TlsEnd;
import io.cairn.engine.net.tls.TlsFrame;
import io.cairn.engine.net.tls.TlsSession;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The receiving ends of the TLS sessions on one of a member's ports; {@link TlsSender} shows the protocol. Sessions are kept per Aeron image and not
 * per member, so an unauthenticated peer that uses a member's id cannot end that member's session.
 *
 * <p>Owned by the thread that polls the port.
 */
final class TlsReceiver {
    private static final int IMAGES_MAX = 128;
    /**
     * Rate limits for each image's answers and handshakes. Return frames share the control stream with Raft, so an unauthenticated peer must not be
     * able to cause many.
     */
    private static final long ANSWER_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(15);
    private static final long HANDSHAKE_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final byte[] NOTHING = {};
    private static final DirectBuffer EMPTY = new UnsafeBuffer(NOTHING);

    /** The receiver's view of the other members, and its callbacks. */
    interface Members {
        /** Returns the endpoint for which the member's certificate must be valid, given the one that it claims, or null to ignore the member. */
        String endpointOf(int member, String claimed);

        /** Returns true if a session for this endpoint must end, because the member is now known to be at another. */
        default boolean isListedElsewhere(final int member, final String endpoint) {
            return false;
        }

        /** Returns the sink for return frames to the member at that endpoint, or null while there is none. */
        FrameSink returnPath(int member, String endpoint);

        /** Called when the member has authenticated on the image with the given Aeron session id. */
        void onAuthenticated(int member, String endpoint, int aeronSessionId);

        /** Handles a decrypted message. Returns false to have it redelivered later. */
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

    /** Handles a TLS frame. Returns false if Aeron must redeliver it, because an earlier message of its image is still pending. */
    boolean onFrame(final DirectBuffer buffer, final int offset, final int length, final Image image, final long nowNs) {
        final boolean isOwn = stream.isAddressed(buffer, offset) && TlsFrame.stream(buffer, offset) == stream.id();
        final Inbound inbound = isOwn ? inboundOf(image, nowNs) : null;
        if (inbound == null) {
            refusedCount++;
        } else if (TlsFrame.kind(buffer, offset) == TlsFrame.OPEN) {
            inbound.onOpen(buffer, offset, length, nowNs);
        } else if (!inbound.matchesSession(buffer, offset)) {
            refusedCount++;
            inbound.onUnknownSession(buffer, offset, nowNs);
        } else if (inbound.session.hasDeferredMessage()) {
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

    /** Advances handshakes and redelivers declined messages. Returns the amount of work done. */
    int doWork(final long nowNs) {
        int work = 0;
        for (int i = images.size() - 1; i >= 0; i--) {
            final Inbound inbound = images.get(i);
            if (inbound.image.isClosed()) {
                images.remove(i).end();
            } else if (inbound.session != null && members.isListedElsewhere(inbound.member, inbound.endpoint)) {
                inbound.end();
            } else if (inbound.session != null) {
                work += inbound.doWork(nowNs);
            }
        }
        return work;
    }

    /** Returns the number of frames that belonged to no session. Any thread may call this. */
    long refusedCount() {
        return refusedCount;
    }

    /** Ends all sessions. */
    void clear() {
        images.forEach(Inbound::end);
        images.clear();
    }

    /** One Aeron image and its TLS session, if it has one. */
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

        private boolean matchesSession(final DirectBuffer buffer, final int offset) {
            return session != null && TlsFrame.session(buffer, offset) == frames.session();
        }

        private void onOpen(final DirectBuffer buffer, final int offset, final int length, final long nowNs) {
            if (!matchesSession(buffer, offset) && (isAuthenticated || nowNs - openedNs >= HANDSHAKE_INTERVAL_NS)) {
                begin(buffer, offset, length, nowNs);
            }
            if (matchesSession(buffer, offset)) {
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

        /** Tells the sender to open a new session. It uses one that is unknown here, because this member restarted or lost the image. */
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
            CloseHelper.close(session);
            session = null;
        }
    }
}
