/** Locks on files that exclude other processes. Internal. */
package io.cairn.wal.lock;
