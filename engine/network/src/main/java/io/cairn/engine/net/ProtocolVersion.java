package io.cairn.engine.net;

/**
 * The version of the messages that a program exchanges with its peers. A client states it in CONNECT, and a member in CONNECTED and in every hello.
 * It belongs to the program, whereas a feature level belongs to a cluster's data.
 *
 * <p>A release works with the one before it. Each side refuses only peers that are too old for it, so the newer side decides, and a later version is
 * always admitted. Raise {@link #CURRENT} with every change of the messages that peers may come to rely on, and {@link #OLDEST_SERVED} before
 * removing anything that a peer of that version needs.
 */
public final class ProtocolVersion {
    /** On the wire: the peer states no version. */
    public static final int UNSTATED = 0;
    /** The version of this program. It takes one byte. */
    public static final int CURRENT = 2;

    /** The version of a peer that states none, but announces the capabilities that are now taken for granted. */
    private static final int IMPLIED = 1;
    private static final int OLDEST_SERVED = IMPLIED;

    private ProtocolVersion() {
    }

    /**
     * Returns true if this program can work with a peer.
     *
     * @param stated the peer's version, or {@link #UNSTATED}.
     * @param isCapable true if the peer announces the capabilities of version 1. It counts only if the peer states no version.
     */
    public static boolean isServed(final int stated, final boolean isCapable) {
        final int version = stated == UNSTATED && isCapable ? IMPLIED : stated;
        return version >= OLDEST_SERVED;
    }
}
