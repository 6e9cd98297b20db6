/**
 * The stores, tables and clients that applications hold. They run on the application's threads, and use the subpackages in one direction:
 * {@code pinned}, {@code call}, {@code live}.
 */
package io.cairn.engine.embedded;
