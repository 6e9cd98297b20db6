package io.cairn.engine.net.tls;

/**
 * The end of a session.
 *
 * @param isFromPeer true if the peer ended it.
 * @param text       one line: what happened, with whom, and the remedy.
 */
public record TlsFailure(TlsCause cause, boolean isFromPeer, String text) {
    /** @return true unless a new session is expected to work. */
    public boolean needsAttention() {
        return cause != TlsCause.INTERRUPTED && cause != TlsCause.OVERLOADED;
    }
}
