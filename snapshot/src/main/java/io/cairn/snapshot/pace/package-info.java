/** Throttling of background I/O. Internal. */
package io.cairn.snapshot.pace;
