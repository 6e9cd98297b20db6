package io.cairn.engine.config;

/** Whether a member uses TLS, and whether it still accepts clear text. */
public enum TlsMode {
    /**
     * {@link #OFF} without certificates, and {@link #REQUIRE} with them. If that differs from the member's last start, it refuses to start until
     * another mode is set.
     */
    AUTO,
    /** No TLS, even if certificates are given. */
    OFF,
    /** Uses TLS with peers that support it, and clear text with the others. Intended for migrating a running cluster. */
    ACCEPT,
    /** Accepts only TLS connections. */
    REQUIRE
}
