/** Internal utilities that depend on JIT compiler behaviour: an inlining barrier and a stack space probe. */
package io.cairn.fsm.jit;
