/** Keeps the units that the JIT compiler works on small. Internal. */
package io.cairn.fsm.jit;
