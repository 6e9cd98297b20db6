package io.cairn.engine.net.tls;

import org.agrona.CloseHelper;
import org.agrona.concurrent.SystemNanoClock;

/** A member's TLS service, mode and counters, shared by its transport, its gateway and its monitor. Thread-safe. */
public final class MemberTls implements AutoCloseable {
    private final TlsService service;
    private final boolean isRequired;
    private final RefusalLog refusals;
    private volatile int clearTextMembers;
    private volatile int clearTextClients;

    /** @param service the TLS service, or null if TLS is off. */
    public MemberTls(final TlsService service, final boolean isRequired, final RefusalLog refusals) {
        this.service = service;
        this.isRequired = isRequired;
        this.refusals = refusals;
    }

    /** Returns an instance for a node without TLS, which logs no refusals. */
    public static MemberTls disabled() {
        return new MemberTls(null, false, new RefusalLog(line -> { }, SystemNanoClock.INSTANCE));
    }

    /** Returns the TLS service, or null if TLS is off. */
    public TlsService service() {
        return service;
    }

    /** Returns true if clear text is refused from members and clients. */
    public boolean isRequired() {
        return isRequired;
    }

    public RefusalLog refusals() {
        return refusals;
    }

    /** Sets the number of members that still get clear text. Called by the Sequencer. */
    public void clearTextMembers(final int count) {
        clearTextMembers = count;
    }

    /** Sets the number of client connections without TLS. Called by the Sequencer. */
    public void clearTextClients(final int count) {
        clearTextClients = count;
    }

    /** Returns how many peers would be cut off if TLS were required, or 0 if TLS is off or already required. */
    public int clearTextPeers() {
        return service == null || isRequired ? 0 : clearTextMembers + clearTextClients;
    }

    @Override
    public void close() {
        CloseHelper.close(service);
    }
}
