package io.cairn.engine.config;

/** Whether a member uses TLS, and whether it still accepts clear text. */
public enum TlsMode {
    /**
     * {@link #OFF} without certificates. With them {@link #REQUIRE} if the data directory is new or was last started that way, and otherwise
     * {@link #ACCEPT}.
     */
    AUTO,
    /** No TLS, even if certificates are given. */
    OFF,
    /** TLS with every peer that supports it, and clear text with the others. For the migration of a running cluster. */
    ACCEPT,
    /** Only TLS. */
    REQUIRE
}
