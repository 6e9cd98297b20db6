package io.cairn.telemetry;

import jdk.jfr.FlightRecorder;

/**
 * Registers Cairn's JFR event types once the process has a recording. Until then JFR is not initialised, no event class is loaded, and a {@link Span}
 * costs one volatile read. Thread-safe.
 *
 * <p>Recordings are detected by polling, because JFR would hold on to a listener, and with it this class loader, forever. Spans do not poll, because
 * registration takes a lock that JFR holds while a recording starts, which would stall the agents.
 */
public final class FlightRecording {
    private static volatile boolean isAwaitingRecording = ModuleLayer.boot().findModule("jdk.jfr").isPresent();
    /** One event per {@link Operation}, used only to check whether its type is enabled. Null until the types are registered. */
    private static volatile OperationEvent[] probes;

    private FlightRecording() {
    }

    /**
     * Registers the event types if a recording exists. This may block, so do not call it on the data path. If it throws, no events are recorded and
     * later calls do nothing.
     */
    public static void poll() {
        if (isAwaitingRecording) {
            registerIfRecording();
        }
    }

    private static synchronized void registerIfRecording() {
        if (!isAwaitingRecording) {
            return;
        }
        try {
            if (FlightRecorder.isInitialized() && !FlightRecorder.getFlightRecorder().getRecordings().isEmpty()) {
                probes = EventTypes.newEventPerOperation();
                isAwaitingRecording = false;
            }
        } catch (final RuntimeException | LinkageError | InternalError ex) {
            isAwaitingRecording = false;
            throw new IllegalStateException("JFR events could not be registered, so recordings of this process lack them: " + ex, ex);
        }
    }

    static boolean isEnabled(final Operation operation) {
        final OperationEvent[] registered = probes;
        return registered != null && registered[operation.ordinal()].isEnabled();
    }
}
