package io.cairn.engine.net.tls;

/** Why a TLS session ended. The ordinal is sent to the peer, because TLS alerts do not distinguish these causes, so add new ones at the end. */
public enum TlsCause {
    /** Frames were lost, the peer does not know the session, or it has outlived a certificate. A new session is expected to work. */
    INTERRUPTED("was interrupted", "it is opened again"),
    /** Too many handshakes are queued, or memory is short. */
    OVERLOADED("was dropped for lack of capacity", "it is opened again"),
    /** The handshake failed for a reason other than a certificate, or a record was modified. */
    PROTOCOL("failed", "check that both ends support TLS 1.3 and that nothing modifies datagrams"),
    UNTRUSTED("is not signed by a trusted CA", "use a certificate of the cluster's CA, or add its CA to the other side's --cacert file"),
    EXPIRED("has expired, or its CA has", "renew it"),
    NOT_YET_VALID("is not valid yet", "check the clocks"),
    WRONG_NAME("is not valid for the member's host name", "add the name or address to its subjectAltName"),
    NOT_MEMBER("lacks the role member", "issue members' certificates with OU=member"),
    NO_ROLE("grants no client role", "issue clients' certificates with OU=read, OU=write or OU=admin"),
    KEY_USAGE("has the wrong key usage", "it needs digitalSignature and clientAuth, and on a member also serverAuth");

    private final String problem;
    private final String remedy;

    TlsCause(final String problem, final String remedy) {
        this.problem = problem;
        this.remedy = remedy;
    }

    static TlsCause of(final int code) {
        return code >= 0 && code < values().length ? values()[code] : PROTOCOL;
    }

    /** Returns true if a certificate was refused, so that a retry can succeed only after the certificate or the CAs change. */
    public boolean isAboutCertificate() {
        return compareTo(UNTRUSTED) >= 0;
    }

    /** Formats the problem and its remedy, with {@code detail} in parentheses unless it is empty. */
    String explain(final String detail) {
        return problem + (detail.isEmpty() ? "" : " (" + detail + ")") + ": " + remedy;
    }
}
