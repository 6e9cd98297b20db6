package io.cairn.telemetry;

/**
 * Times consecutive operations as JFR events. It reuses one event object, and the caller builds the detail string only for events that are recorded.
 * Operations below the threshold therefore allocate nothing, even without escape analysis:
 *
 * <pre>
 *   span.begin();
 *   ...
 *   if (span.end()) {
 *       span.commit(count + " entries");
 *   }
 * </pre>
 *
 * <p>Not thread-safe. Use {@link SpanPool} for operations that run on many threads.
 */
public final class Span {
    private final Operation operation;
    /** The reused event, or null until a recording enables its type. */
    private OperationEvent event;
    private boolean isOpen;

    public Span(final Operation operation) {
        this.operation = operation;
    }

    /** Starts timing an operation, discarding any that was not ended. Reads the clock only if a recording has enabled the event type. */
    public void begin() {
        isOpen = FlightRecording.isEnabled(operation);
        if (isOpen) {
            if (event == null) {
                event = EventTypes.newEvent(operation);
            }
            event.begin();
        }
    }

    /** Starts timing unless an operation is already being timed. For a polled condition, the span then lasts from the first call to {@link #end}. */
    public void beginUnlessOpen() {
        if (!isOpen) {
            begin();
        }
    }

    /**
     * Stops timing. Returns true if the caller should {@link #commit} the event, and false if it was below the threshold or nothing was being timed.
     */
    public boolean end() {
        if (!isOpen) {
            return false;
        }
        isOpen = false;
        event.end();
        return event.shouldCommit();
    }

    /** Records the event with the given detail. Call this only after {@link #end} has returned true. */
    public void commit(final String detail) {
        event.detail = detail;
        event.commit();
    }
}
