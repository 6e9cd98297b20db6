/** The differences between operating systems that affect Cairn. This package is internal. */
package io.cairn.wal.platform;
