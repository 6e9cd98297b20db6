package io.cairn.engine.net.tls;

/**
 * Describes why a TLS session ended.
 *
 * @param isFromPeer true if the peer ended the session.
 * @param text one line that names the problem, the peer and the remedy.
 */
public record TlsFailure(TlsCause cause, boolean isFromPeer, String text) {
    /** Returns true if an operator must act, because a new session is not expected to work either. */
    public boolean needsAttention() {
        return cause != TlsCause.INTERRUPTED && cause != TlsCause.OVERLOADED;
    }
}
