package io.cairn.engine.net.auth;

/** An HMAC key with its precomputed inner and outer pads, and the session id by which MAC headers refer to it. Immutable. */
final class MacKey {
    private static final int BLOCK_LENGTH = 64;
    private static final int INNER = 0x36;
    private static final int OUTER = 0x5C;

    private final long sessionId;
    private final byte[] inner = new byte[BLOCK_LENGTH];
    private final byte[] outer = new byte[BLOCK_LENGTH];

    /**
     * @param sessionId the session id, or 0 if this is not a session key.
     * @param bytes the key, of at most 64 bytes.
     */
    MacKey(final long sessionId, final byte[] bytes) {
        if (bytes.length > BLOCK_LENGTH) {
            throw new IllegalArgumentException("a key of " + bytes.length + " bytes");
        }
        this.sessionId = sessionId;
        for (int i = 0; i < BLOCK_LENGTH; i++) {
            final byte own = i < bytes.length ? bytes[i] : 0;
            inner[i] = (byte)(own ^ INNER);
            outer[i] = (byte)(own ^ OUTER);
        }
    }

    long sessionId() {
        return sessionId;
    }

    byte[] inner() {
        return inner;
    }

    byte[] outer() {
        return outer;
    }
}
