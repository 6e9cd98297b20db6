/**
 * Reads the committed log as a stream of changes.
 */
package io.cairn.engine.node.changes;
