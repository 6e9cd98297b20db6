package io.cairn.engine.net.auth;

/**
 * The first eight bytes of each authentication message. They have the layout of every header between members: block length, template, schema and
 * version. A member without a secret drops these messages.
 */
final class AuthHeader {
    /** Header of a message that carries a MAC. */
    static final long MAC = encode(48, 3);
    /** Header of a handshake request, by which a member asks a peer for a session key. */
    static final long KEY_REQUEST = encode(16, 4);
    /** Header of a handshake response. */
    static final long KEY_RESPONSE = encode(16, 5);
    /** Header of an admission token, which follows Aeron's setup frame. */
    static final long TOKEN = encode(24, 6);

    private static final int SCHEMA = 200;
    private static final int VERSION = 1;

    private AuthHeader() {
    }

    private static long encode(final int blockLength, final int template) {
        return blockLength | (long)template << 16 | (long)SCHEMA << 32 | (long)VERSION << 48;
    }
}
