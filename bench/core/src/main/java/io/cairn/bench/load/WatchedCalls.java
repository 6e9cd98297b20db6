package io.cairn.bench.load;

import io.cairn.bench.pause.CallSample;
import io.cairn.bench.pause.PauseDetector;
import io.cairn.bench.report.PauseEffect;
import io.cairn.bench.report.Result;

import java.util.List;

/** Watches one series for the machine's pauses from construction on, for a loop that has no {@link LoadSession}. Owned by the calling thread. */
public final class WatchedCalls implements AutoCloseable {
    private final CallSample sample;
    private final PauseDetector detector = PauseDetector.start();

    /** @param sample is emptied. A caller that measures memory allocates it beforehand. */
    public WatchedCalls(final CallSample sample) {
        this.sample = sample;
        sample.reset();
    }

    /** @param dueNs when the call was due, or in a closed loop when it was made. */
    public void record(final long dueNs, final long latencyNs) {
        sample.record(0, dueNs, latencyNs);
    }

    /** Ends the watch, and returns the result of the calls with the effect of the pauses. */
    public Result finish(final Result result) {
        return PauseEffect.addTo(result, detector.stop().effectOn(result.latency(), List.of(sample), series -> true));
    }

    @Override
    public void close() {
        detector.close();
    }
}
