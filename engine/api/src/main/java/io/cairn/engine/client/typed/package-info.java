/**
 * Internal: what the documented types share with {@code io.cairn.engine.table}, and the interfaces through which they use that package without
 * referring to it. {@link io.cairn.engine.client.typed.TypedTables} is the entry.
 */
package io.cairn.engine.client.typed;
