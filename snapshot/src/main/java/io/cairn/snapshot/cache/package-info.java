/** The page cache, which keeps pages of the snapshot files in memory. Internal. The design is described in {@code docs/decisions/page-cache.md}. */
package io.cairn.snapshot.cache;
