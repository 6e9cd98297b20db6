/** Off-heap memory for the pages of the state, including an implementation of {@link io.cairn.fsm.page.ExtentSource}. */
package io.cairn.memory;
