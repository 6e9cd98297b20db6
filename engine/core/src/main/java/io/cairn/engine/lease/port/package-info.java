/** What leases, locks and caches need of a store, a clock and threads. The simulator implements it too, and so runs their real code. */
package io.cairn.engine.lease.port;
