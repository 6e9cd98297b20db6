package io.cairn.telemetry;

import jdk.jfr.FlightRecorder;

/**
 * Registers the event types once the process has a JFR recording. Until then JFR is not initialised, no event class is loaded, and a {@link Span}
 * costs one volatile read.
 * <p>
 * It polls, because JFR would keep a listener, and so this class loader, for ever. Spans do not poll themselves: registration takes a lock that
 * JFR holds while a recording starts, which would stall the agents. Any thread.
 */
public final class FlightRecording {
    private static volatile boolean isWatching = ModuleLayer.boot().findModule("jdk.jfr").isPresent();
    /** An event of each {@link Operation}, which is only asked whether it is enabled. Null until the types are registered. */
    private static volatile OperationEvent[] probes;

    private FlightRecording() {
    }

    /** May block, so not for the data path. If it throws, there are no events and later calls do nothing. */
    public static void poll() {
        if (isWatching) {
            registerIfRecording();
        }
    }

    private static synchronized void registerIfRecording() {
        if (!isWatching) {
            return;
        }
        try {
            if (FlightRecorder.isInitialized() && !FlightRecorder.getFlightRecorder().getRecordings().isEmpty()) {
                probes = EventTypes.ofEach();
                isWatching = false;
            }
        } catch (final RuntimeException | LinkageError | InternalError ex) {
            isWatching = false;
            throw new IllegalStateException("JFR events could not be registered, so recordings of this process lack them: " + ex, ex);
        }
    }

    static boolean isEnabled(final Operation operation) {
        final OperationEvent[] registered = probes;
        return registered != null && registered[operation.ordinal()].isEnabled();
    }
}
