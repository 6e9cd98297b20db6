/**
 * The entry points. {@link io.cairn.engine.Cairn} opens a store, {@link io.cairn.engine.StorageEngine} runs a node or a member of a cluster, and
 * {@link io.cairn.engine.CairnClient} connects to a cluster. They assemble the engine's other modules.
 *
 * <p>This module also has what applications use on top of them: {@code lease}, and the integrations {@code machine} and {@code micrometer}. Only
 * those two need the optional libraries RocksDB and Micrometer.
 */
package io.cairn.engine;
