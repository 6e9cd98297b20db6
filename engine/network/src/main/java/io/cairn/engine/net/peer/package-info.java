/**
 * Messages between members: the transport that the Sequencer sends and receives through, and its codecs. Their meaning is defined in {@code
 * engine.raft}.
 */
package io.cairn.engine.net.peer;
