package io.cairn.engine.sim;

import io.cairn.engine.raft.Message;
import org.agrona.collections.Long2LongHashMap;

import java.util.HashMap;
import java.util.Map;

/**
 * Checks each Raft message against the sender's earlier messages, also across restarts. Each term has at most one leader (election safety), each data
 * directory votes at most once per term, and a member's term never decreases. This tests that the term and vote are persisted before they are sent
 * (Ongaro's dissertation, figure 3.1). Single-threaded.
 */
final class Promises {
    private static final long NONE = -1;

    private record Directory(int member, long incarnation) {
    }

    private static final class Spoken {
        private final Long2LongHashMap votes = new Long2LongHashMap(NONE);
        private long term;
    }

    private final Long2LongHashMap leaders = new Long2LongHashMap(NONE);
    private final Map<Directory, Spoken> directories = new HashMap<>();

    private long newestTerm;

    void onSent(final Message message) {
        switch (message.type) {
            case Message.APPEND_RESPONSE -> spoken(message);
            case Message.VOTE -> {
                // A candidate may request votes before its own vote is persisted, so that vote is recorded only once it leads.
                final Spoken spoken = notForgotten(message);
                expect(spoken.votes.get(message.term), message.from, message, "voted for another one in that term");
            }
            case Message.VOTE_RESPONSE -> {
                final Spoken spoken = spoken(message);
                if (message.isGranted) {
                    expect(spoken.votes.putIfAbsent(message.term, message.to), message.to, message, "voted for another one in that term");
                }
            }
            case Message.APPEND -> {
                final Spoken spoken = spoken(message);
                expect(spoken.votes.putIfAbsent(message.term, message.from), message.from, message, "leads, and voted for another one in that term");
                // An elected member that is still repairing its log is not yet recognized as the leader.
                if (!message.isRepairingLeader) {
                    expect(leaders.putIfAbsent(message.term, message.from), message.from, message, "leads a term that another one led");
                    newestTerm = Math.max(newestTerm, message.term);
                }
            }
            default -> {
                // Other messages imply nothing about the sender's persisted term or vote.
            }
        }
    }

    private Spoken spoken(final Message message) {
        final Spoken spoken = notForgotten(message);
        spoken.term = message.term;
        return spoken;
    }

    private Spoken notForgotten(final Message message) {
        final Spoken spoken = directories.computeIfAbsent(new Directory(message.from, message.fromIncarnation), key -> new Spoken());
        if (message.term < spoken.term) {
            throw new AssertionError("a promise is forgotten: member " + message.from + " spoke of term " + spoken.term + " and now says " + message);
        }
        return spoken;
    }

    private static void expect(final long before, final long now, final Message message, final String otherwise) {
        if (before != NONE && before != now) {
            throw new AssertionError("election safety: member " + message.from + ' ' + otherwise + ": " + before + " before, now " + message);
        }
    }

    /** Returns the highest term that has had a leader. */
    long newestTerm() {
        return newestTerm;
    }

    /** Returns the id of the term's leader, or -1 if the term had none. */
    int leader(final long term) {
        return (int)leaders.get(term);
    }

    /** Returns the number of terms that have had a leader. */
    long termCount() {
        return leaders.size();
    }
}
