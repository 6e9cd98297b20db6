package io.cairn.engine.net.tls;

/** Identifies one end of a TLS session. The end that opens the session is the TLS client. */
public enum TlsEnd {
    /** A client's end of its connection to a member. */
    CLIENT,
    /** A member's end of a client connection. */
    GATEWAY,
    /** The sending end of a stream between members. */
    SENDER,
    /** The receiving end of a stream between members. */
    RECEIVER;

    boolean isTlsClient() {
        return this == CLIENT || this == SENDER;
    }

    boolean isBetweenMembers() {
        return this == SENDER || this == RECEIVER;
    }

    /** Returns the ALPN name, which prevents a client handshake from being redirected to a member port, or the reverse. */
    String protocol() {
        return isBetweenMembers() ? "cairn-member/1" : "cairn-client/1";
    }
}
