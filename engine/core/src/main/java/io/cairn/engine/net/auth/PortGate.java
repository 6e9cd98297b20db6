package io.cairn.engine.net.auth;

import io.aeron.protocol.DataHeaderFlyweight;
import io.aeron.protocol.SetupFlyweight;
import org.agrona.collections.Int2ObjectHashMap;

import java.net.InetSocketAddress;
import java.util.Iterator;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Judges the datagrams of one port. A stream belongs to the socket that asked for it: what comes in its name from another one is dropped. Of what is
 * refused nothing is remembered, and a datagram of a stream that was let in costs one look into a table.
 *
 * <p>Owner: the driver's receiver.
 */
public final class PortGate {
    /** What becomes of a datagram. */
    public enum Verdict {
        /** The driver gets it. */
        TAKE,
        DROP,
        /** Dropped for lack of a slot, and the sender is told to keep waiting. */
        BUSY,
        /** Dropped, and the sender is asked: for a pass with the {@link #ticket} of now, or, of data, for the setup of its stream. */
        ASK
    }

    /** Decides on streams that come without a pass. */
    interface Admission {
        boolean admits(AdmittedStream stream, long nowNs);

        /** @return true if the stream was refused only because all slots are taken. */
        default boolean mayAdmitLater(final AdmittedStream stream) {
            return false;
        }
    }

    private static final long SWEEP_NS = TimeUnit.SECONDS.toNanos(1);

    private final AdmissionToken pass;
    private final Admission admission;
    private final AtomicLong refused;
    private final Int2ObjectHashMap<AdmittedStream> bySession = new Int2ObjectHashMap<>();
    private long sweptNs;

    PortGate(final AdmissionToken pass, final Admission admission, final AtomicLong refused) {
        this.pass = pass;
        this.admission = admission;
        this.refused = refused;
    }

    /** Somebody asks for a stream, with a datagram of that length. */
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
            // A stranger's frames are checked against its first setup, so the driver must never see a second one.
            return known.isProven() ? take(known, nowNs) : Verdict.DROP;
        }
        final AdmittedStream stream = new AdmittedStream(setup, sender, nowNs);
        if (hasPass) {
            stream.prove();
        } else if (!admission.admits(stream, nowNs)) {
            refuse();
            return admission.mayAdmitLater(stream) ? Verdict.BUSY : Verdict.DROP;
        }
        bySession.put(setup.sessionId(), stream);
        return Verdict.TAKE;
    }

    /** Frames of a stream, or its heartbeat, in a datagram of that length. */
    public Verdict onData(final DataHeaderFlyweight frames, final int length, final InetSocketAddress sender, final long nowNs) {
        if (length < DataHeaderFlyweight.HEADER_LENGTH) {
            return refuse();
        }
        final AdmittedStream stream = bySession.get(frames.sessionId());
        if (stream == null || stream.isGone(nowNs)) {
            // So does a stream go on whose receiver has started again.
            return DataHeaderFlyweight.isEndOfStream(frames) ? Verdict.DROP : Verdict.ASK;
        }
        return stream.isOf(sender, frames.streamId()) && stream.takes(frames, length) ? take(stream, nowNs) : refuse();
    }

    /** The driver had no memory yet for the data that was taken last: its sender will be asked for it again. */
    public void onTooEarly(final int sessionId) {
        bySession.get(sessionId).takeBack();
    }

    /** @return whether the driver may tell the sender of a gap: it does so every tenth of a millisecond, and a stranger need never fill it. */
    public boolean mayAskAgain(final int sessionId) {
        final AdmittedStream stream = bySession.get(sessionId);
        return stream != null && stream.mayAskAgain();
    }

    /** @return what that sender is to put into its pass. */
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
