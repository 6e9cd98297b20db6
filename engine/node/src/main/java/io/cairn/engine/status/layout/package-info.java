/** The part of the counters file's layout that the monitor shares with {@code io.cairn.engine.status}. Internal. */
package io.cairn.engine.status.layout;
