/** Log messages about a node. Watchers derive them from what the agents publish, and a separate thread passes them to SLF4J. */
package io.cairn.engine.node.events;
