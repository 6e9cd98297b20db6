package io.cairn.bench.timeline;

/** The lanes of a timeline. Where events coincide, the time goes to the kind that is declared first: a GC pause inside an fsync is a GC pause. */
enum EventKind {
    GC_PAUSE("GC pause", null, Effect.PAUSE),
    SAFEPOINT("safepoint", null, Effect.PAUSE),
    HOST_PAUSE("host pause", null, Effect.PAUSE),
    PAGE_READ("page read", "io.cairn.PageRead", Effect.IO),
    FSYNC("fsync", "io.cairn.Fsync", Effect.IO),
    WRITE_STALL("write stall", "io.cairn.WriteStall", Effect.STALL),
    ELECTION("election", "io.cairn.Election", Effect.STALL),
    SNAPSHOT("snapshot", "io.cairn.Snapshot", Effect.BACKGROUND),
    CLEANING("cleaning", "io.cairn.Cleaning", Effect.BACKGROUND),
    SEGMENT_PREPARATION("segment preparation", "io.cairn.SegmentPreparation", Effect.BACKGROUND),
    COMPILATION("compilation", "jdk.Compilation", Effect.BACKGROUND);

    /** How an event delays operations. */
    enum Effect {
        /** Stops every thread. */
        PAUSE,
        /** Blocks one thread, and the operations that depend on it until it ends. */
        IO,
        /** Holds operations back while it lasts. */
        STALL,
        /** Competes for cores and the disk, but no operation waits for it. */
        BACKGROUND
    }

    final String label;
    /** The name of the JFR event; null for pauses, which are derived from several events. */
    final String eventName;
    final Effect effect;

    EventKind(final String label, final String eventName, final Effect effect) {
        this.label = label;
        this.eventName = eventName;
        this.effect = effect;
    }
}
