package io.cairn.telemetry;

/**
 * Times one operation after another for JFR. It reuses one event object, and the detail is built only for events that are recorded, so nothing is
 * allocated below the threshold, with or without escape analysis:
 * <pre>
 *   span.begin();
 *   ...
 *   if (span.end()) {
 *       span.commit(count + " entries");
 *   }
 * </pre>
 * One thread at a time; {@link SpanPool} serves many.
 */
public final class Span {
    private final Operation operation;
    /** Null until a recording wants the event. */
    private OperationEvent event;
    private boolean isOpen;

    public Span(final Operation operation) {
        this.operation = operation;
    }

    /** Reads no clock unless a recording wants the event. An operation that was not ended is forgotten. */
    public void begin() {
        isOpen = FlightRecording.isEnabled(operation);
        if (isOpen) {
            if (event == null) {
                event = EventTypes.of(operation);
            }
            event.begin();
        }
    }

    /** For a condition that is polled: the span lasts from the first of these calls to {@link #end}. */
    public void beginUnlessOpen() {
        if (!isOpen) {
            begin();
        }
    }

    /** @return true if the operation is to be {@link #commit committed}; false if it was below the threshold, or none was being timed. */
    public boolean end() {
        if (!isOpen) {
            return false;
        }
        isOpen = false;
        event.end();
        return event.shouldCommit();
    }

    /** Only after {@link #end} returned true. */
    public void commit(final String detail) {
        event.detail = detail;
        event.commit();
    }
}
