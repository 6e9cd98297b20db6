/** Keeps virtual threads from blocking the engine. Internal. */
package io.cairn.threads;
