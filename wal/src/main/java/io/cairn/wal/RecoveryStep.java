package io.cairn.wal;

/** One change to a log directory that a {@link LogJudgement} prescribes and {@link WalRecovery} makes. Each kind uses only the fields it names. */
record RecoveryStep(Kind kind, String name, Segment segment, long position) {
    /** What a step does. */
    enum Kind {
        /** Deletes the file {@code name}. */
        DELETE,
        SYNC_DIRECTORY,
        /** Durably stores {@code position} as the first index. */
        RAISE_FIRST_INDEX,
        /** Passes the file {@code name} to the allocator for reuse, or deletes it. */
        RECYCLE,
        /** Zeroes {@code segment} from the offset {@code position} on. */
        ZERO,
        /** Copies the bytes of {@code segment} from the offset {@code position} on to the file {@code name}. */
        SET_ASIDE,
        /** Zeroes the marks of {@code segment}, and fsyncs all of it. */
        ERASE_MARKS
    }
}
