/** Benchmark results and their output formats: text table, JSON, self-contained HTML page and HdrHistogram files. */
package io.cairn.bench.report;
