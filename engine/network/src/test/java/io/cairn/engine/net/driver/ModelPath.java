package io.cairn.engine.net.driver;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.DoubleUnaryOperator;

/** Windows that share a link with an unbounded queue and a varying delay. Unlike {@link VirtualPath} it has no driver, so minutes are cheap. */
final class ModelPath {
    private static final int MTU = 2_048;
    private static final int LENGTH_MAX = 1 << 20;
    private static final double STEP_MS = 0.5;

    /** The mean length of the windows is a share of the largest. */
    record Result(double bytesPerMs, double meanQueueMs, double meanLength) {
    }

    private record Datagram(Flow flow, boolean isMeasurement, double sentMs, double dueMs) {
    }

    private final class Flow {
        private final RoundTrip roundTrip = new RoundTrip();
        private final AdaptiveWindow window = new AdaptiveWindow(roundTrip, MTU, LENGTH_MAX, nowNs());
        private int inFlightBytes;
        private int unmeasuredBytes = LENGTH_MAX;
        private double measuredMs;
    }

    private final List<Flow> flows = new ArrayList<>();
    private final Deque<Datagram> datagrams = new ArrayDeque<>();
    private double nowMs = 1_000;
    private double freeMs;

    ModelPath addStream() {
        flows.add(new Flow());
        return this;
    }

    /** @param roundTripMs gives the round trip without the queue, from the time. Datagrams keep their order. */
    Result run(final int durationMs, final double bytesPerMs, final DoubleUnaryOperator roundTripMs) {
        double bytes = 0;
        double queuedMs = 0;
        double lengths = 0;
        final int steps = (int)(durationMs / STEP_MS);
        for (int step = 0; step < steps; step++) {
            nowMs += STEP_MS;
            freeMs = Math.max(freeMs, nowMs);
            queuedMs += freeMs - nowMs;
            while (!datagrams.isEmpty() && datagrams.peek().dueMs <= nowMs) {
                bytes += receive(datagrams.remove());
            }
            for (final Flow flow : flows) {
                send(flow, bytesPerMs, roundTripMs.applyAsDouble(nowMs));
                lengths += flow.window.length();
            }
        }
        return new Result(bytes / durationMs, queuedMs / steps, lengths / steps / flows.size() / LENGTH_MAX);
    }

    private void send(final Flow flow, final double bytesPerMs, final double delayMs) {
        if (flow.unmeasuredBytes >= flow.window.length() / 8 && nowMs - flow.measuredMs >= 4) {
            flow.unmeasuredBytes = 0;
            flow.measuredMs = nowMs;
            datagrams.add(new Datagram(flow, true, nowMs, freeMs + delayMs));
        }
        for (; flow.inFlightBytes + MTU <= flow.window.length(); flow.inFlightBytes += MTU) {
            freeMs += MTU / bytesPerMs;
            datagrams.add(new Datagram(flow, false, nowMs, freeMs + delayMs));
        }
    }

    private int receive(final Datagram datagram) {
        final Flow flow = datagram.flow;
        if (datagram.isMeasurement) {
            flow.roundTrip.onMeasured((long)((nowMs - datagram.sentMs) * 1e6), nowNs());
            flow.window.onRoundTrip(nowNs());
            return 0;
        }
        flow.inFlightBytes -= MTU;
        flow.unmeasuredBytes += MTU;
        flow.window.onDatagram(MTU, 0, nowNs());
        return MTU;
    }

    private long nowNs() {
        return (long)(nowMs * 1e6);
    }
}
