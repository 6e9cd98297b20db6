/** The keys and batches of a lock's queue, without threads or clocks, so that the simulator runs them too. */
package io.cairn.engine.lease.queue;
