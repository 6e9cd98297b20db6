/** Adapts the embedded engine as a target for the load generators. */
package io.cairn.bench.embedded;
