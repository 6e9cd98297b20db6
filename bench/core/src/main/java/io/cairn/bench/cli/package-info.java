/** The commands of {@code cairn-bench}. Each parses its options and connects load generators, baselines, the engine and reports. */
package io.cairn.bench.cli;
