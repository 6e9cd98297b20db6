/**
 * The member's side of client connections, and its services for administration, change streams and pinned versions.
 */
package io.cairn.engine.rpc.server;
