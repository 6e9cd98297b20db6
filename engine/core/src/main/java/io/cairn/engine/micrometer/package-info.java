/**
 * The counters of an engine in Micrometer. This package alone needs the optional dependency {@code micrometer-core}.
 */
package io.cairn.engine.micrometer;
