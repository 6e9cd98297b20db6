package io.cairn.engine.net.auth;

import io.aeron.protocol.DataHeaderFlyweight;
import io.aeron.protocol.SetupFlyweight;
import org.agrona.collections.Int2ObjectHashMap;

import java.net.InetSocketAddress;
import java.util.Iterator;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Filters the datagrams of one port before the media driver sees them. A stream is bound to the socket that opened it, and datagrams for that stream
 * from any other socket are dropped. Rejected datagrams leave no state behind, and a datagram of an authenticated stream costs one hash table lookup.
 *
 * <p>Owned by the driver's receiver thread.
 */
public final class PortFilter {
    /** What the socket must do with a datagram. */
    public enum Verdict {
        /** Pass the datagram to the driver. */
        TAKE,
        DROP,
        /** Drop the datagram because no slot is free, and tell the sender to keep waiting. */
        BUSY,
        /** Drop the datagram. Answer a setup frame with the current {@link #ticket}, and a data frame with a request for the stream's setup. */
        ASK
    }

    /** Decides whether the driver may allocate for a new stream now. It is asked before a stream without a token takes a slot. */
    @FunctionalInterface
    public interface Gate {
        Gate OPEN = (setup, sender, isTrusted, nowNs) -> Verdict.TAKE;

        /** @param isTrusted true if the stream has an admission token, or needs none. */
        Verdict admit(SetupFlyweight setup, InetSocketAddress sender, boolean isTrusted, long nowNs);
    }

    /** Decides whether to admit a stream that has no admission token. */
    interface Admission {
        boolean admits(AdmittedStream stream, long nowNs);

        /** Returns true if the stream was refused only because all slots are taken. */
        default boolean mayAdmitLater(final AdmittedStream stream) {
            return false;
        }
    }

    private static final long SWEEP_NS = TimeUnit.SECONDS.toNanos(1);

    private final AdmissionToken token;
    private final Admission admission;
    private final AtomicLong refusedCount;
    private final Int2ObjectHashMap<AdmittedStream> bySession = new Int2ObjectHashMap<>();
    private final boolean isAlwaysChecked;
    private long sweptNs;
    private int acceptedLength;

    PortFilter(final AdmissionToken token, final Admission admission, final boolean isAlwaysChecked, final AtomicLong refusedCount) {
        this.isAlwaysChecked = isAlwaysChecked;
        this.token = token;
        this.admission = admission;
        this.refusedCount = refusedCount;
    }

    /** Decides on a setup frame, by which a sender requests a stream. {@code length} is that of the whole datagram. */
    public Verdict onSetup(final SetupFlyweight setup, final int length, final InetSocketAddress sender, final Gate gate, final long nowNs) {
        if (!FrameChecker.isValidSetup(setup, length)) {
            return refuse();
        }
        final boolean hasToken = token.hasValidMac(setup, length);
        if (hasToken && !token.isFresh(setup, sender, nowNs)) {
            return Verdict.ASK;
        }
        sweep(nowNs);
        final AdmittedStream known = bySession.get(setup.sessionId());
        if (known != null && !known.isFreed(nowNs)) {
            if (!known.isFrom(sender, setup.streamId())) {
                return refuse();
            }
            // Frames that are not trusted are checked against the first setup frame, so the driver must never see a second one.
            return known.isTrusted() ? accept(known, nowNs) : Verdict.DROP;
        }
        final Verdict atGate = gate.admit(setup, sender, hasToken, nowNs);
        if (atGate != Verdict.TAKE) {
            return atGate;
        }
        final AdmittedStream stream = new AdmittedStream(setup, sender, isAlwaysChecked, nowNs);
        if (hasToken) {
            stream.markAuthenticated();
        } else if (!admission.admits(stream, nowNs)) {
            refuse();
            return admission.mayAdmitLater(stream) ? Verdict.BUSY : Verdict.DROP;
        }
        bySession.put(setup.sessionId(), stream);
        return Verdict.TAKE;
    }

    /** Decides on a datagram of data frames or a heartbeat. */
    public Verdict onData(final DataHeaderFlyweight frames, final int length, final InetSocketAddress sender, final long nowNs) {
        if (length < DataHeaderFlyweight.HEADER_LENGTH) {
            return refuse();
        }
        final AdmittedStream stream = bySession.get(frames.sessionId());
        if (stream == null || stream.isFreed(nowNs)) {
            // Ask for the setup frame, so that a stream resumes after its receiver has restarted.
            return DataHeaderFlyweight.isEndOfStream(frames) ? Verdict.DROP : Verdict.ASK;
        }
        acceptedLength = stream.isFrom(sender, frames.streamId()) ? stream.acceptFrames(frames, length) : 0;
        return acceptedLength > 0 ? accept(stream, nowNs) : refuse();
    }

    /** Keeps the record of a silent stream from expiring, because the driver still has its image. */
    public void keep(final int sessionId, final long nowNs) {
        final AdmittedStream stream = bySession.get(sessionId);
        if (stream != null) {
            stream.onDatagram(nowNs);
        }
    }

    /** Returns how many bytes of the datagram that {@link #onData} has just accepted the driver may have. */
    public int acceptedLength() {
        return acceptedLength;
    }

    /** Called if the driver discarded the last accepted datagram because the image did not exist yet. Lets its retransmission pass. */
    public void onImageMissing(final int sessionId) {
        bySession.get(sessionId).undoAccept();
    }

    /**
     * Returns true if the driver may send a NAK for this session. The driver repeats a NAK every 0.1 ms, so an unauthenticated peer that never fills
     * a gap could otherwise cause a flood.
     */
    public boolean maySendNak(final int sessionId) {
        final AdmittedStream stream = bySession.get(sessionId);
        return stream != null && stream.maySendNak();
    }

    /** Returns the ticket that the sender must put in its admission token. */
    public long ticket(final InetSocketAddress sender, final long nowNs) {
        return token.ticket(sender, nowNs);
    }

    private static Verdict accept(final AdmittedStream stream, final long nowNs) {
        stream.onDatagram(nowNs);
        return Verdict.TAKE;
    }

    private Verdict refuse() {
        refusedCount.lazySet(refusedCount.get() + 1);
        return Verdict.DROP;
    }

    private void sweep(final long nowNs) {
        if (bySession.isEmpty() || nowNs - sweptNs > SWEEP_NS) {
            sweptNs = nowNs;
            for (final Iterator<AdmittedStream> streams = bySession.values().iterator(); streams.hasNext();) {
                if (streams.next().isFreed(nowNs)) {
                    streams.remove();
                }
            }
        }
    }
}
