/**
 * Measures the time of operations: events for JDK Flight Recorder, and latency histograms. Internal. It is in this module because the log, the
 * snapshots and the engine all use it.
 */
package io.cairn.telemetry;
