/**
 * The messages between remote clients and members. Both sides depend on this package, and it depends on neither.
 */
package io.cairn.engine.rpc.protocol;
