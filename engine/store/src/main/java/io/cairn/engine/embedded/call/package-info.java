/** Carries the calls of stores to an engine: routes, connections, sessions, deadlines and the threads that complete futures. */
package io.cairn.engine.embedded.call;
