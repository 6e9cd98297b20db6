package io.cairn.engine.lease;

import io.cairn.engine.lease.port.Scheduler;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Tells the listeners of one lease or lock about changes of its state. Without listeners it schedules nothing. Thread-safe. */
final class StateListeners {
    private final Scheduler scheduler;
    private final Supplier<Lease.State> state;
    /** How long a valid state lasts without a further confirmation. */
    private final LongSupplier validForNs;
    private volatile boolean hasListeners;
    private volatile boolean isClosed;
    /** The fields below are owned by the reporting thread. */
    private final List<Consumer<Lease.State>> listeners = new ArrayList<>();
    private Lease.State reported = Lease.State.VALID;
    private Future<?> nextReport;

    StateListeners(final Scheduler scheduler, final Supplier<Lease.State> state, final LongSupplier validForNs) {
        this.scheduler = scheduler;
        this.state = state;
        this.validForNs = validForNs;
    }

    void add(final Consumer<Lease.State> listener) {
        Objects.requireNonNull(listener, "listener");
        scheduler.report(() -> {
            // Set here, so that nothing else needs the thread unless it has started. The report below covers all earlier changes.
            hasListeners = true;
            report();
            listeners.add(listener);
            if (reported != Lease.State.VALID) {
                run(() -> listener.accept(reported));
            }
        }, 0);
    }

    /** Call after anything but the passing of time may have changed the state. */
    void update() {
        if (hasListeners) {
            scheduler.report(this::report, 0);
        }
    }

    /** Ends the reports. Call it before the change of state that the listeners should not hear of. */
    void close() {
        isClosed = true;
        update();
    }

    private void report() {
        if (nextReport != null) {
            nextReport.cancel(false);
        }
        final Lease.State present = state.get();
        if (isClosed) {
            return;
        }
        if (present == Lease.State.VALID) {
            nextReport = scheduler.report(this::report, validForNs.getAsLong());
        }
        if (present != reported) {
            reported = present;
            listeners.forEach(listener -> run(() -> listener.accept(present)));
        }
    }

    /** Runs the application's listener. What it throws goes to the thread's handler of uncaught exceptions, and the thread continues. */
    static void run(final Runnable listener) {
        try {
            listener.run();
        } catch (final RuntimeException | Error ex) {
            Thread.currentThread().getUncaughtExceptionHandler().uncaughtException(Thread.currentThread(), ex);
        }
    }
}
