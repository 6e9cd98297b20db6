/**
 * Authentication with the shared secret. A datagram is checked before the media driver allocates term buffers for its stream, and each message
 * carries a MAC under a key from a handshake. This package does no I/O.
 */
package io.cairn.engine.net.auth;
