/** The encoding of lease commands and the rules for lease ids, shared by the key-value machine and its clients (docs/decisions/leases.md). */
package io.cairn.fsm.lease;
