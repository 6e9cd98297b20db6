/**
 * The write-ahead log and Raft's hard state, and {@link io.cairn.wal.LogStore} on top of them. This module knows nothing of keys or roles.
 *
 * <p>{@code layout} has the byte layouts, and {@code io} the real and the simulated file I/O. Below {@code io}, {@code disk} (the real file system)
 * uses {@code system} (the C library and native memory). The format is described in {@code docs/formats/wal.md}.
 */
package io.cairn.wal;
