/**
 * Wires the agents together and runs them. The algorithms are in {@code io.cairn.engine.raft}, {@code io.cairn.fsm} and {@code io.cairn.snapshot}.
 * Each agent has its own package and does not know the others. They communicate through the packages {@code link}, {@code local}, {@code mailbox},
 * {@code outcome}, {@code signal} and {@code space}.
 *
 * <p>In the mode {@code callers}, the Sequencer's and the Applier's state belongs to whichever thread holds the {@code WriterLock}. Otherwise agents
 * take no locks to communicate. They use:
 *
 * <ul>
 * <li><b>Rings:</b> requests (all clients to the Sequencer), queries (Sequencer to Applier) and replies (Sequencer and Applier to one client). A full
 * ring returns {@code BACK_PRESSURED} and never grows.
 * <li><b>Mailboxes,</b> in which the request and the response are separate fields with one writer each ({@code SyncerRequests},
 * {@code ApplierRequests}, {@code TransferMailbox}).
 * <li><b>Positions</b> that only increase, with one writer each. Entries up to {@code appended} are visible in the mapped log, up to {@code durable}
 * fsynced, up to {@code committed} committed by Raft, and up to {@code applied} in the state. The first two carry the truncation generation in their
 * upper bits, so an fsync that began before a truncation never acknowledges entries written after it.
 * </ul>
 *
 * <p>The module's other packages depend one way: {@code node} (what a node reports) uses this one, which uses {@code storage} (the data directory and
 * its recovery), which uses {@code cluster} (membership and snapshot transfer). {@code status} has the counters.
 */
package io.cairn.engine.pipeline;
