/** The implementations of stores and clients. They run on the application's threads and communicate with the engine through ring buffers. */
package io.cairn.engine.embedded;
