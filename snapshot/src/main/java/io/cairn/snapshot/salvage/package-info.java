/** Reads the pages that are left of a chain whose damage exceeds its parity. Internal. */
package io.cairn.snapshot.salvage;
