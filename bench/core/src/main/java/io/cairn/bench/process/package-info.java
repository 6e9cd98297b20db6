/** Threads and external programs, as all benchmarks start them and wait for them. */
package io.cairn.bench.process;
