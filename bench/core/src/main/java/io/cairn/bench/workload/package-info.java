/** Workload files, and the threads that run them against a store through its blocking API. */
package io.cairn.bench.workload;
