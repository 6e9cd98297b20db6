package io.cairn.engine.client;

/**
 * Mutual challenge-response authentication between a client and a member. One implementation serves both sides:
 *
 * <pre>
 *   client: hello()              ──►
 *                                ◄── member: challenge()
 *   client: answer(hello, challenge) ──► member: isAnswerGood(...)
 *   client: isProofGood(...)     ◄── member: proof(hello, challenge)
 * </pre>
 *
 * <p>Each message has at most {@link #MESSAGE_BYTES_MAX} bytes. Both sides contribute a nonce, which prevents replay. The handshake authenticates the
 * connection. Later messages are authenticated only with a {@link SharedSecret}, and an authenticator never encrypts them.
 *
 * <p>Implementations must be thread-safe. A member calls them on the Sequencer's thread, so they must return within microseconds.
 */
public interface Authenticator {
    /** The maximum length of a handshake message, in bytes. */
    int MESSAGE_BYTES_MAX = 1_024;

    /** Returns the client's nonce, which starts the handshake and must never repeat. */
    byte[] hello();

    /** Returns the member's nonce, which must never repeat. */
    byte[] challenge();

    /** Computes the client's response to the member's challenge. */
    byte[] answer(byte[] hello, byte[] challenge);

    /** Verifies the client's response on the member. Returns true to accept the client. */
    boolean isAnswerGood(byte[] hello, byte[] challenge, byte[] answer);

    /** Computes the response with which the member authenticates itself to the client. */
    byte[] proof(byte[] hello, byte[] challenge);

    /**
     * Computes the member's response after the client's answer was accepted. An implementation that accepts several secrets uses the answer to
     * respond with the secret that the client knows.
     */
    default byte[] proof(final byte[] hello, final byte[] challenge, final byte[] answer) {
        return proof(hello, challenge);
    }

    /** Verifies the member's response on the client. Returns true to trust the member. */
    boolean isProofGood(byte[] hello, byte[] challenge, byte[] proof);
}
