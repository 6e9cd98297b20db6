/** Internal: snapshot directories. Their names; how one is published, set aside and deleted; and what a crash leaves at each step. */
package io.cairn.snapshot.directory;
