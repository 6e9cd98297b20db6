package io.cairn.bench.timeline;

import io.cairn.bench.pause.MachinePauses;

import java.util.List;

/**
 * What the load has recorded for the timeline of one phase.
 *
 * @param traces one for each thread of the load.
 * @param isPaced true if calls were due at a fixed rate, so that a pause leaves a backlog.
 */
public record PhaseTrace(List<LatencyTrace> traces, boolean isPaced, MachinePauses pauses) {
}
