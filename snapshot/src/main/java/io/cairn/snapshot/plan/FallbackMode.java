package io.cairn.snapshot.plan;

/** What {@code snapshot.fallback} means: for how long a node keeps a snapshot that shares no file with the newest, and the log after it. */
public enum FallbackMode {
    /** {@code false}: never. */
    NONE,
    /** Not set: one that a start finds is kept until the newest chain is verified and has parity. The budget reserves nothing for it. */
    INHERITED,
    /** {@code auto}: while the volume has room. */
    OPTIONAL,
    /** {@code true}: always, even if writes must be refused. */
    MANDATORY;

    /** Returns true if each cleaning cycle leaves a new fallback while there is room. */
    public boolean isRenewed() {
        return this == OPTIONAL || this == MANDATORY;
    }
}
