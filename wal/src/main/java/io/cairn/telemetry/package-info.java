/**
 * Times operations, with JDK Flight Recorder events and latency histograms. This package is internal. It lives in this module because the log, the
 * snapshots and the engine all use it.
 */
package io.cairn.telemetry;
