package io.cairn.engine.net.peer;

/** Why an authenticated Raft message could not be decoded. */
public enum DropCause {
    /** It does not match its length or a checksum. */
    DAMAGED,
    /** It is of another schema, or has a field that no member sends. */
    MALFORMED,
    /** It is from another cluster. */
    FOREIGN
}
