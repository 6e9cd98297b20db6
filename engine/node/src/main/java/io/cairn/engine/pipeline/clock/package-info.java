/** Log time, by which keys and sessions expire, and its stored offset from the wall clock. */
package io.cairn.engine.pipeline.clock;
