/** Naming, publishing, quarantining and deleting snapshot directories, with the crash guarantees of each step. Internal. */
package io.cairn.snapshot.directory;
