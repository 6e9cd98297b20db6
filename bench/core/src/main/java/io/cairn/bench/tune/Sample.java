package io.cairn.bench.tune;

import io.cairn.bench.report.Result;

/**
 * The result of one turn, which measures one value of a setting.
 *
 * @param cores the engine's CPU time divided by elapsed time, excluding the generator thread.
 */
public record Sample(Result result, double cores) {
}
