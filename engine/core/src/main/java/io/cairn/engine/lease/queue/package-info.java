/** The keys of a lock's queue, and the requests that read and change it. */
package io.cairn.engine.lease.queue;
