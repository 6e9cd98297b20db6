/** The adapters of other embedded stores, one for each product, which all suites and workload files use. */
package io.cairn.bench.peers.store;
