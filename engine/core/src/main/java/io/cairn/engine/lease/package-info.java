/**
 * Leases, and what is built on them: a fair lock with a fencing token, leader election, and a local cache of a prefix. Start at
 * {@link io.cairn.engine.lease.Leases}.
 */
package io.cairn.engine.lease;
