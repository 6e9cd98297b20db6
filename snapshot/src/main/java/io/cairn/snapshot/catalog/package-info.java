/** A directory's snapshots as they are on disk: their settings, manifests and chains, and how one is verified and repaired. Internal. */
package io.cairn.snapshot.catalog;
