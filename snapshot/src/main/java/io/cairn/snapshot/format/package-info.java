/**
 * The byte format of a single snapshot: the page file, the state machine's own files, and the checksummed index of each. This package knows nothing
 * about chains of snapshots. Internal.
 */
package io.cairn.snapshot.format;
