package io.cairn.bench.timeline;

/**
 * The kinds of event on a timeline, one lane each. Time in which events overlap is charged to the kind declared first, so a GC pause during an fsync
 * counts as a GC pause.
 */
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
    COMPILATION("compilation", "jdk.Compilation", Effect.BACKGROUND),
    /** A thread that was ready to run had to wait for a processor. */
    BUSY_CORES("busy cores", null, Effect.STALL);

    /** How an event delays operations. */
    enum Effect {
        /** Stops every thread. */
        PAUSE,
        /** Blocks one thread, and every operation that depends on that thread, until the I/O completes. */
        IO,
        /** Delays operations for as long as the event lasts. */
        STALL,
        /** Competes for CPU and disk, but blocks no operation. */
        BACKGROUND
    }

    final String label;
    /** The name of the JFR event; null for pauses and busy cores, which are derived from several sources. */
    final String eventName;
    final Effect effect;

    EventKind(final String label, final String eventName, final Effect effect) {
        this.label = label;
        this.eventName = eventName;
        this.effect = effect;
    }

    /** Returns true if only a Cairn engine in this process emits such events. */
    boolean isFromEngine() {
        return eventName != null && eventName.startsWith("io.cairn.");
    }
}
