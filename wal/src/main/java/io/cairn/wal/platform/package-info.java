/** What differs between operating systems. Internal. */
package io.cairn.wal.platform;
