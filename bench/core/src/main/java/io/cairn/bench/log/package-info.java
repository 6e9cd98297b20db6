/** A harness for benchmarking the write-ahead log without the rest of the engine. */
package io.cairn.bench.log;
