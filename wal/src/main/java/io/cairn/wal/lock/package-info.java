/** File locks that keep other processes out of a directory. This package is internal. */
package io.cairn.wal.lock;
