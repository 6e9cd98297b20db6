/**
 * Internal: opens typed tables, and implements their secondary indexes and their map. It uses a store only through the interfaces of
 * {@code io.cairn.engine.client}, so embedded, remote and read-only stores share it.
 */
package io.cairn.engine.table;
