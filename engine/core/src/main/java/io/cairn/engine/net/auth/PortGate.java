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
public final class PortGate {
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

    /** Decides whether to admit a stream that has no admission token. */
    interface Admission {
        boolean admits(AdmittedStream stream, long nowNs);

        /** Returns true if the stream was refused only because all slots are taken. */
        default boolean mayAdmitLater(final AdmittedStream stream) {
            return false;
        }
    }

    private static final long SWEEP_NS = TimeUnit.SECONDS.toNanos(1);

    private final AdmissionToken pass;
    private final Admission admission;
    private final AtomicLong refused;
    private final Int2ObjectHashMap<AdmittedStream> bySession = new Int2ObjectHashMap<>();
    private final boolean isAlwaysChecked;
    private long sweptNs;
    private int takenLength;

    PortGate(final AdmissionToken pass, final Admission admission, final boolean isAlwaysChecked, final AtomicLong refused) {
        this.isAlwaysChecked = isAlwaysChecked;
        this.pass = pass;
        this.admission = admission;
        this.refused = refused;
    }

    /** Decides on a setup frame, by which a sender requests a stream. {@code length} is that of the whole datagram. */
    public Verdict onSetup(final SetupFlyweight setup, final int length, final InetSocketAddress sender, final long nowNs) {
        if (!FrameChecker.isPossible(setup, length)) {
            return refuse();
        }
        final boolean hasPass = pass.isGenuine(setup, length);
        if (hasPass && !pass.isFresh(setup, sender, nowNs)) {
            return Verdict.ASK;
        }
        sweep(nowNs);
        final AdmittedStream known = bySession.get(setup.sessionId());
        if (known != null && !known.isGone(nowNs)) {
            if (!known.isOf(sender, setup.streamId())) {
                return refuse();
            }
            // Frames that are not trusted are checked against the first setup frame, so the driver must never see a second one.
            return known.isTrusted() ? take(known, nowNs) : Verdict.DROP;
        }
        final AdmittedStream stream = new AdmittedStream(setup, sender, isAlwaysChecked, nowNs);
        if (hasPass) {
            stream.prove();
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
        if (stream == null || stream.isGone(nowNs)) {
            // Ask for the setup frame, so that a stream resumes after its receiver has restarted.
            return DataHeaderFlyweight.isEndOfStream(frames) ? Verdict.DROP : Verdict.ASK;
        }
        takenLength = stream.isOf(sender, frames.streamId()) ? stream.take(frames, length) : 0;
        return takenLength > 0 ? take(stream, nowNs) : refuse();
    }

    /** Returns how many bytes of the datagram that {@link #onData} has just accepted the driver may have. */
    public int takenLength() {
        return takenLength;
    }

    /** Called if the driver discarded the last accepted datagram because the image did not exist yet. Lets its retransmission pass. */
    public void onTooEarly(final int sessionId) {
        bySession.get(sessionId).takeBack();
    }

    /**
     * Returns true if the driver may send a NAK for this session. The driver repeats a NAK every 0.1 ms, so an unauthenticated peer that never fills
     * a gap could otherwise cause a flood.
     */
    public boolean mayAskAgain(final int sessionId) {
        final AdmittedStream stream = bySession.get(sessionId);
        return stream != null && stream.mayAskAgain();
    }

    /** Returns the ticket that the sender must put in its admission token. */
    public long ticket(final InetSocketAddress sender, final long nowNs) {
        return pass.ticket(sender, nowNs);
    }

    private static Verdict take(final AdmittedStream stream, final long nowNs) {
        stream.onHeard(nowNs);
        return Verdict.TAKE;
    }

    private Verdict refuse() {
        refused.lazySet(refused.get() + 1);
        return Verdict.DROP;
    }

    private void sweep(final long nowNs) {
        if (bySession.isEmpty() || nowNs - sweptNs > SWEEP_NS) {
            sweptNs = nowNs;
            for (final Iterator<AdmittedStream> streams = bySession.values().iterator(); streams.hasNext();) {
                if (streams.next().isGone(nowNs)) {
                    streams.remove();
                }
            }
        }
    }
}
