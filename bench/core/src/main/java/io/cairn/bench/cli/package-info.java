/** The commands of {@code cairn-bench}: their options, wired to load generators, baselines, the engine and reports. */
package io.cairn.bench.cli;
