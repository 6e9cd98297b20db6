/**
 * Carries messages over Aeron, between members and between a client and a member. It knows nothing of a node's agents or its data directory.
 *
 * <p>{@code driver} runs the media driver and its sockets. {@code peer} encodes and sends the messages between members. {@code auth} and {@code tls}
 * protect those, and also the connections of {@code io.cairn.engine.rpc}. This package itself has the endpoints and the protocol version.
 * {@code io.cairn.engine.divergence} is in this module because members exchange its hashes in their Hello messages.
 */
package io.cairn.engine.net;
