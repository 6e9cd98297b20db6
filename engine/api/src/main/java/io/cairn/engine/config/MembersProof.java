package io.cairn.engine.config;

/** Whether the members of a cluster with a shared secret authenticate their messages to each other with MACs. */
public enum MembersProof {
    /**
     * {@link #REQUIRE} if the data directory was created with a secret, or was started with that mode. Otherwise {@link #ACCEPT}, until all members
     * authenticate.
     */
    AUTO,
    /** Members do not authenticate each other. */
    OFF,
    /** Uses MACs with peers that support them, and also accepts unauthenticated peers. Intended for a rolling upgrade. */
    ACCEPT,
    /** Drops messages from unauthenticated peers. */
    REQUIRE
}
