/** Internal helpers for the calls that take parts of buffers. */
package io.cairn.engine.client.buffer;
