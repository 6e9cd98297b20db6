/** Exports an engine's counters to Micrometer. Only this package needs the optional dependency {@code micrometer-core}. */
package io.cairn.engine.micrometer;
