package io.cairn.engine.pipeline.report;

/**
 * Where the agents report counters, events and failures.
 *
 * @param counts the counters, each with one writer.
 * @param statistics receives timings, and errors that the node survives.
 * @param failure records the first fatal error.
 */
public record AgentReports(PipelineCounts counts, EngineStatistics statistics, EngineFailure failure) {
}
