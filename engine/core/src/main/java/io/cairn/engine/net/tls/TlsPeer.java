package io.cairn.engine.net.tls;

import io.cairn.engine.net.Endpoints;

/**
 * The other end of a session.
 *
 * @param name for messages, such as "member 2".
 * @param host that its certificate must be valid for; null for a client, and over shared memory.
 */
public record TlsPeer(String name, String host) {
    /** @param endpoint HOST:PORT of the member; null over shared memory. */
    public static TlsPeer member(final String name, final String endpoint) {
        return new TlsPeer("member " + name, endpoint == null ? null : Endpoints.host(endpoint).replaceAll("^\\[|(%.*)?]$", ""));
    }
}
