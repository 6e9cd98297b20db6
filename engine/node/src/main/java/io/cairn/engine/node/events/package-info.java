/** A node's log messages. Watchers derive them from the counters that the agents publish, and a separate thread passes them to SLF4J. */
package io.cairn.engine.node.events;
