/**
 * The Aeron media driver, its sockets and channels, and name resolution. The only package that uses the driver's internals.
 */
package io.cairn.engine.net.driver;
