/** Reads a snapshot together with its bases, taking each live page from the newest snapshot that stores it. Internal. */
package io.cairn.snapshot.chain;
