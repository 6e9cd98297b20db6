/** Creating and awaiting background threads. Depends on no other package. */
package io.cairn.engine.thread;
