/** Optimistic transactions. They reach a store, time and threads only through {@link io.cairn.engine.transaction.port}. Internal. */
package io.cairn.engine.transaction;
