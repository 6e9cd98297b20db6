/** Writes one snapshot in bounded slices: the changed pages, the pages that cleaning copies, and the files of the state machine. Internal. */
package io.cairn.snapshot.write;
