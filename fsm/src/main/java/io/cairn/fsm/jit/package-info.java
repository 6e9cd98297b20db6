/** Code that depends on how the JIT compiler works: barriers against inlining, and a probe of the stack. Internal. */
package io.cairn.fsm.jit;
