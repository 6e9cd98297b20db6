/**
 * Kafka Streams state stores backed by Cairn. {@link io.cairn.streams.CairnStores} creates individual stores, and
 * {@link io.cairn.streams.CairnDslStoreSuppliers} makes Cairn the default for a topology.
 */
package io.cairn.streams;
