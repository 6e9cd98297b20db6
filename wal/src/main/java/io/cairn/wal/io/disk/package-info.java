/**
 * The real file system behind {@link io.cairn.wal.io.MappedStorageIo}: files, mappings, directory locks, the renames of open files on Windows,
 * and the handling of failed reads and writes. Internal.
 */
package io.cairn.wal.io.disk;
