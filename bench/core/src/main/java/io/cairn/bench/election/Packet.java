package io.cairn.bench.election;

import io.cairn.engine.raft.EntryTerms;
import io.cairn.engine.raft.Message;

/**
 * A message in transit in the simulation on virtual time.
 *
 * @param message a copy of the message that the sender's Raft core produced.
 * @param terms the terms of the entries that the message carries; empty except for AppendEntries.
 */
record Packet(Message message, long... terms) implements EntryTerms {
    @Override
    public int count() {
        return terms.length;
    }

    @Override
    public long term(final int position) {
        return terms[position];
    }
}
