/** Endpoint parsing. The subpackages hold the media driver, the transport between members, authentication and TLS. */
package io.cairn.engine.net;
