/** The parity of a snapshot's files: its layout, how it is written, and how a read repairs damage from it. Internal. */
package io.cairn.snapshot.parity;
