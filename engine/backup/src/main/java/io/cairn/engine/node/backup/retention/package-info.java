/** Verifies and repairs the backups that are kept, and deletes those that have expired. */
package io.cairn.engine.node.backup.retention;
