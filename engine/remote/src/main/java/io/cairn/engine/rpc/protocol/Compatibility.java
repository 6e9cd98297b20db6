package io.cairn.engine.rpc.protocol;

import io.cairn.engine.net.ProtocolVersion;

/**
 * Decides whether a client and a member can work together, by the {@link ProtocolVersion} that the other side states. No other code needs to allow
 * for a peer that is refused here. Each method returns the error for the user, or null if the peer is admitted.
 */
public final class Compatibility {
    /** The flags that a member sends in every CONNECTED, because a client of version 2 tags no request without them. */
    public static final int MEMBER_FLAGS = ClientMessage.FLAG_TAGS;
    /** The flags that a client sends in every {@link ChangesRequest} for entries, because a member of version 2 refuses one without them. */
    public static final int WATCH_FLAGS = 1 | 4 | 1 << Byte.SIZE;

    private Compatibility() {
    }

    /** Judges a client by its CONNECT. */
    public static String refusalOfClient(final ClientMessage connect) {
        return ProtocolVersion.isServed(connect.protocolVersion) ? null :
            "this client runs a release that is too old for this cluster: upgrade the client";
    }

    /** Judges the member at {@code target} by its CONNECTED. */
    public static String refusalOfMember(final ClientMessage connected, final String target) {
        return ProtocolVersion.isServed(connected.protocolVersion) ? null :
            "member " + target + " runs a release that is too old for this client: upgrade the cluster first, or use a client of its release";
    }
}
