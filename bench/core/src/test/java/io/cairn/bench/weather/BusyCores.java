package io.cairn.bench.weather;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Runs two endless loops for each core. */
final class BusyCores implements Fault {
    private static final Duration SPIN_MIN = Duration.ofMillis(250);

    private final List<Process> loops = new ArrayList<>();
    private boolean haveAllSpun;

    @Override
    public void begin(final Deployment deployment, final Workload workload) throws IOException {
        while (loops.size() < 2 * Runtime.getRuntime().availableProcessors()) {
            loops.add(new ProcessBuilder("sh", "-c", "while :; do :; done").start());
        }
    }

    @Override
    public void end() {
        haveAllSpun = loops.stream().allMatch(loop -> loop.info().totalCpuDuration().orElse(Duration.ZERO).compareTo(SPIN_MIN) > 0);
        loops.forEach(Process::destroyForcibly);
    }

    @Override
    public boolean hasTakenEffect(final Setup setup) {
        return haveAllSpun;
    }
}
