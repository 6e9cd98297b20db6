package io.cairn.engine.net.tls;

import io.cairn.engine.net.Endpoints;

/**
 * The remote end of a TLS session.
 *
 * @param name the peer's name in error messages, such as "member 2".
 * @param host the host for which its certificate must be valid; null for a client, and over shared memory.
 */
public record TlsPeer(String name, String host) {
    /** Describes a member, given its HOST:PORT, or null over shared memory. */
    public static TlsPeer member(final String name, final String endpoint) {
        return new TlsPeer("member " + name, endpoint == null ? null : Endpoints.host(endpoint).replaceAll("^\\[|(%.*)?]$", ""));
    }
}
