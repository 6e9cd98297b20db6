/**
 * Who gets a stream at a member's ports. A media driver maps three terms for whoever asks, of the length that is asked for, and trusts the frames
 * that follow. Where a cluster has a secret, the gate judges each datagram before the driver sees it. Datagrams in, verdicts out; the sockets are
 * {@code engine.transport}'s.
 */
package io.cairn.engine.gate;
