package io.cairn.engine.net.tls;

/** Which end of which kind of session this is. The end that opens a session is the TLS client. */
public enum TlsEnd {
    /** A client's end of its connection to a member. */
    CLIENT,
    /** The member's end of that connection. */
    GATEWAY,
    /** The sending end of a stream between members. */
    SENDER,
    /** The receiving end of that stream. */
    RECEIVER;

    boolean isTlsClient() {
        return this == CLIENT || this == SENDER;
    }

    boolean isBetweenMembers() {
        return this == SENDER || this == RECEIVER;
    }

    /** @return the ALPN name, which keeps a handshake of one protocol from being redirected to the other. */
    String protocol() {
        return isBetweenMembers() ? "cairn-member/1" : "cairn-client/1";
    }
}
