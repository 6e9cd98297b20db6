package io.cairn.engine.config;

/** Whether a member uses TLS, and whether it still accepts clear text. */
public enum TlsMode {
    /**
     * {@link #OFF} without certificates. With certificates, {@link #REQUIRE} if the data directory is new or last required TLS, and otherwise
     * {@link #ACCEPT}, except that TLS is required of members as soon as all of them use it.
     */
    AUTO,
    /** No TLS, even if certificates are given. */
    OFF,
    /** Uses TLS with peers that support it, and clear text with the others. Intended for migrating a running cluster. */
    ACCEPT,
    /** Accepts only TLS connections. */
    REQUIRE
}
