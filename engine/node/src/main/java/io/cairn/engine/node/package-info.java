/**
 * Monitoring of a running node, and the check of library versions. The subpackages contain the node's event log, change stream and backups.
 */
package io.cairn.engine.node;
