/** The operating system's services that the JDK does not offer: calls of the C library, native memory and its pages. Internal. */
package io.cairn.wal.io.system;
