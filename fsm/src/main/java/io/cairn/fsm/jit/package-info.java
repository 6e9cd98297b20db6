/** The internal stack space probe, which depends on JIT compiler behaviour. */
package io.cairn.fsm.jit;
