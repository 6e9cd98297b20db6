/**
 * Both ends of the connection between a client and a member. {@code client} and {@code server} depend on the messages in {@code protocol}, and not on
 * each other.
 *
 * <p>A client's stores are those of {@code io.cairn.engine.embedded}, and {@code client} carries their requests from a ring to the leader. On a
 * member, the Sequencer polls {@code server}, which passes the requests to the pipeline.
 */
package io.cairn.engine.rpc;
