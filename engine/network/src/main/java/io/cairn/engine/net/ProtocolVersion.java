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
    public static final int CURRENT = 3;
    /** The version of the previous release, 0.7.0. */
    public static final int OLDEST_SERVED = 2;

    private ProtocolVersion() {
    }

    /** Returns true if this program can work with a peer of this version. One that states none is too old. */
    public static boolean isServed(final int version) {
        return version >= OLDEST_SERVED;
    }
}
