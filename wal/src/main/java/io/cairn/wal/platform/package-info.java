/** The differences between operating systems that affect Cairn, and what Linux tells about this process. This package is internal. */
package io.cairn.wal.platform;
