package io.cairn.bench.load;

/** Observes every duty cycle of the generator thread to measure jitter. Time that passes during an idle cycle is a stall caused by the machine. */
public interface DutyCycleObserver {
    /** Called after a duty cycle that did work. */
    void onWork();

    /** Called after a duty cycle that found no work. */
    void onIdle();
}
