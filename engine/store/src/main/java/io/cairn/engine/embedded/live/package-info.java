/** Reads the live state of an engine in this process, on the caller's thread. */
package io.cairn.engine.embedded.live;
