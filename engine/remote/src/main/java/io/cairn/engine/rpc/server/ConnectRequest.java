package io.cairn.engine.rpc.server;

import io.aeron.Image;
import io.cairn.engine.net.Endpoints;
import io.cairn.engine.rpc.protocol.ClientMessage;

/**
 * The contents and source of a client's CONNECT message.
 *
 * @param image the client's request stream.
 * @param host the source host, without the port; the same for all clients over shared memory.
 * @param flags the {@code FLAG_} bits of {@link ClientMessage}.
 * @param responsePort the port on which the client listens, before any address translation.
 * @param responseStream the stream id on which the client listens.
 */
record ConnectRequest(Image image, String host, long connectionId, int flags, int responsePort, int responseStream) {
    static ConnectRequest of(final Image image, final ClientMessage connect) {
        return new ConnectRequest(image, hostOf(image), connect.connectionId, connect.flags, connect.responsePort, connect.responseStream);
    }

    static String hostOf(final Image image) {
        final String identity = image.sourceIdentity();
        final String host = Endpoints.host(identity);
        return host.isEmpty() ? identity : host;
    }

    /** Returns the port that the client's datagrams come from, after any address translation. */
    int sourcePort() {
        return Integer.parseInt(image.sourceIdentity().substring(host.length() + 1));
    }

    boolean has(final int flag) {
        return (flags & flag) != 0;
    }
}
