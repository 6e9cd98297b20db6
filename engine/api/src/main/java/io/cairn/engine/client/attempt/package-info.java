/** Internal: what the libraries over transactions need of their implementation. */
package io.cairn.engine.client.attempt;
