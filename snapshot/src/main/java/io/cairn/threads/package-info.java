/** Creating and awaiting background threads, and pinning virtual threads. This package is internal. */
package io.cairn.threads;
