/** Benchmarks of Cairn: load generators, baselines, micro benchmarks, reports, and the commands that run them. */
package io.cairn.bench;
