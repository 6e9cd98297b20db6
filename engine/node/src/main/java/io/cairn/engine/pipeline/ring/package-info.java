/**
 * The memory of the rings, and the layouts of their messages and of log entries.
 */
package io.cairn.engine.pipeline.ring;
