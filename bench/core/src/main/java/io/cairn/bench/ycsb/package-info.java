/** The YCSB binding for Cairn, and a runner for YCSB's own client. */
package io.cairn.bench.ycsb;
