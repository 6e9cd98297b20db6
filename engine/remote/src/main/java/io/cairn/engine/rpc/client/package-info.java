/** The client's side of a connection: carries requests from a client's rings to the leader and retries them, and serves its watches and iterators. */
package io.cairn.engine.rpc.client;
