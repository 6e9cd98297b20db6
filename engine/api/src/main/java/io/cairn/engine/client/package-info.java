/**
 * The API of an engine or cluster: stores, tables, codecs, batches, reply statuses and exceptions. Embedded, remote and read-only stores offer the
 * same interfaces.
 *
 * <p>This module has no engine in it. The entry points in {@code io.cairn.engine} open the stores, and {@code cairn-store} implements them. That
 * module also has the indexes and the map of typed tables, which every table supplies through the interfaces of {@code client.typed}. An
 * application's own wrapper of a table gets them from {@code ServiceLoader}. The settings are in {@code io.cairn.engine.config}.
 */
package io.cairn.engine.client;
