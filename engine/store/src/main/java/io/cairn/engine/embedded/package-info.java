/**
 * The stores, tables and clients that applications hold, whether the node is in this process or remote. They run on the application's threads.
 *
 * <p>The tables use {@code pinned} (versions), which uses {@code call} (routes and connections), which uses {@code live} (reads of local state). A
 * remote store writes to the same kind of ring as an embedded one, and {@code io.cairn.engine.rpc.client} carries its requests to a member.
 *
 * <p>This package uses the module's {@code transaction} and {@code table}, which know only the API. {@code transaction} reaches a store, time and
 * threads through {@code transaction.port}, which this package implements. {@code table} has the indexes and the map of typed tables. {@code load}
 * and {@code export} move rows in bulk.
 */
package io.cairn.engine.embedded;
