/** Reads a pinned version of the state: iterators, read-only stores, and the reads of transactions. */
package io.cairn.engine.embedded.pinned;
