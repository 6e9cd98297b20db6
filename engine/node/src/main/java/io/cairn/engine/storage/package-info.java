/** Opens the data directory and restores the state: the newest intact snapshot first, then the log after it. */
package io.cairn.engine.storage;
