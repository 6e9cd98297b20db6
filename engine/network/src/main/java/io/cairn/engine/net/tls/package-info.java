/**
 * Mutual TLS 1.3 over Aeron's ordered streams, with the JDK's {@code SSLEngine}. A {@code TlsSession} carries the messages of one client connection
 * or member stream. The {@code TlsService} of a node or client runs the handshakes and reloads the certificates on its own thread.
 */
package io.cairn.engine.net.tls;
