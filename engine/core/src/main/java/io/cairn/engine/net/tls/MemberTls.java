package io.cairn.engine.net.tls;

import org.agrona.CloseHelper;
import org.agrona.concurrent.SystemNanoClock;

/** A member's use of TLS, shared by its transport, its gateway and its monitor. Thread safe. */
public final class MemberTls implements AutoCloseable {
    private final TlsService service;
    private final boolean isRequired;
    private final RefusalLog refusals;
    private volatile int clearTextMembers;
    private volatile int clearTextClients;

    /** @param service null if TLS is off. */
    public MemberTls(final TlsService service, final boolean isRequired, final RefusalLog refusals) {
        this.service = service;
        this.isRequired = isRequired;
        this.refusals = refusals;
    }

    /** @return the state of a node without TLS that logs nothing. */
    public static MemberTls off() {
        return new MemberTls(null, false, new RefusalLog(line -> { }, SystemNanoClock.INSTANCE));
    }

    /** @return null if TLS is off. */
    public TlsService service() {
        return service;
    }

    /** @return true if clear text is refused. */
    public boolean isRequired() {
        return isRequired;
    }

    /** @return where refusals are reported. */
    public RefusalLog refusals() {
        return refusals;
    }

    /** Sequencer: the number of members that this one sends clear text to. */
    public void clearTextMembers(final int count) {
        clearTextMembers = count;
    }

    /** Sequencer: the number of client connections without TLS. */
    public void clearTextClients(final int count) {
        clearTextClients = count;
    }

    /** @return the peers that would be cut off if TLS were required; 0 if TLS is off. */
    public int clearTextPeers() {
        return service == null || isRequired ? 0 : clearTextMembers + clearTextClients;
    }

    @Override
    public void close() {
        CloseHelper.close(service);
    }
}
