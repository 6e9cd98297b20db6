/**
 * The threads that the stores of a process share ({@link io.cairn.threads.SharedTask}), and creating, awaiting and pinning other threads. This
 * package is internal. It lives in this module because the log, the snapshots and the engine all use it.
 */
package io.cairn.threads;
