/** The record of why, and for how long, the engine has held back writes. */
package io.cairn.engine.pipeline.stall;
