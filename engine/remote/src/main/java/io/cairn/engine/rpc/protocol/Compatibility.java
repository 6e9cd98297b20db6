package io.cairn.engine.rpc.protocol;

import io.cairn.engine.net.ProtocolVersion;

/**
 * Decides whether a client and a member can work together, by the {@link ProtocolVersion} and the capabilities that the other side sends. No other
 * code needs to allow for a peer that is refused here. Each method returns the error for the user, or null if the peer is admitted.
 */
public final class Compatibility {
    /** The capabilities that a member announces in every CONNECTED. A client of version 1 uses only those that are announced. */
    public static final int MEMBER_FLAGS = ClientMessage.FLAG_SUBCHANNELS | ClientMessage.FLAG_PARTS | ClientMessage.FLAG_UNORDERED_QUERIES;
    /** The capabilities that a client announces in every request for changes. */
    public static final int WATCH_FLAGS = ChangesRequest.EXTENDED_BATCHES | ChangesRequest.LARGE_BATCHES | ChangesRequest.LAG;

    private static final String CLIENT_TOO_OLD = "this client runs a release that is too old for this cluster: upgrade the client";

    private Compatibility() {
    }

    /** Judges a client by its CONNECT. */
    public static String refusalOfClient(final ClientMessage connect) {
        return ProtocolVersion.isServed(connect.protocolVersion, (connect.flags & ClientMessage.FLAG_PARTS) != 0) ? null : CLIENT_TOO_OLD;
    }

    /**
     * Judges a client by its request for changes, which alone shows whether it can decode every batch. One that cannot would skip such a batch
     * without an error. A request for the position gets no batches.
     */
    public static String refusalOfWatch(final ChangesRequest request) {
        return request.has(ChangesRequest.POSITION) || (request.flags() & WATCH_FLAGS) == WATCH_FLAGS ? null : CLIENT_TOO_OLD;
    }

    /** Judges the member at {@code target} by its CONNECTED. */
    public static String refusalOfMember(final ClientMessage connected, final String target) {
        return ProtocolVersion.isServed(connected.protocolVersion, (connected.flags & MEMBER_FLAGS) == MEMBER_FLAGS) ? null :
            "member " + target + " runs a release that is too old for this client: upgrade the cluster first, or use a client of its release";
    }
}
