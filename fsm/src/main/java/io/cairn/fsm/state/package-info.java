/** What the engine keeps about the state of any machine: the admission by size, the epochs of log indexes, and a hash of content. Internal. */
package io.cairn.fsm.state;
