package io.cairn.bench.weather;

import io.cairn.bench.process.Programs;
import io.cairn.bench.process.Threads;

import java.io.IOException;
import java.util.stream.Collectors;

import static java.util.concurrent.TimeUnit.SECONDS;

/** Stops all nodes at once for longer than an election timeout, as a host does that migrates a virtual machine. */
final class Pauses implements Fault {
    private static final int COUNT = 3;
    private static final long GAP_NS = SECONDS.toNanos(2);
    /** Another process sends the signals, because an embedded store's pause stops this one. It prints the state of each process meanwhile. */
    private static final String SCRIPT = "kill -STOP $0; sleep 0.8; for pid in $0; do grep State: /proc/$pid/status; done; kill -CONT $0 || true";

    private boolean hasStopped;

    @Override
    public void run(final Deployment deployment) throws IOException {
        final String pids = deployment.processes().stream().map(process -> Long.toString(process.pid())).collect(Collectors.joining(" "));
        for (int i = 0; i < COUNT; i++) {
            hasStopped |= Programs.require("sh", "-c", SCRIPT, pids).matches("(State: T \\(stopped\\) ?)+");
            Threads.sleep(GAP_NS);
        }
    }

    @Override
    public boolean hasTakenEffect(final Setup setup) {
        return hasStopped;
    }
}
