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
final class HardStateChecker {
    private static final long NONE = -1;

    private record Directory(int member, long incarnation) {
    }

    private static final class AnnouncedState {
        private final Long2LongHashMap votes = new Long2LongHashMap(NONE);
        private long term;
    }

    private final Long2LongHashMap leaders = new Long2LongHashMap(NONE);
    private final Map<Directory, AnnouncedState> directories = new HashMap<>();

    private long newestTerm;

    void onSent(final Message message) {
        switch (message.type) {
            case Message.APPEND_RESPONSE -> recordTerm(message);
            case Message.VOTE -> {
                // A candidate may request votes before its own vote is persisted, so that vote is recorded only once it leads.
                final AnnouncedState announced = checkTerm(message);
                checkUnchanged(announced.votes.get(message.term), message.from, message, "voted for another one in that term");
            }
            case Message.VOTE_RESPONSE -> {
                final AnnouncedState announced = recordTerm(message);
                if (message.isGranted) {
                    checkUnchanged(announced.votes.putIfAbsent(message.term, message.to), message.to, message, "voted for another one in that term");
                }
            }
            case Message.APPEND -> {
                final AnnouncedState announced = recordTerm(message);
                checkUnchanged(
                    announced.votes.putIfAbsent(message.term, message.from), message.from, message, "leads, and voted for another one in that term");
                // An elected member that is still repairing its log is not yet recognized as the leader.
                if (!message.isRepairingLeader) {
                    checkUnchanged(leaders.putIfAbsent(message.term, message.from), message.from, message, "leads a term that another one led");
                    newestTerm = Math.max(newestTerm, message.term);
                }
            }
            default -> {
                // Other messages imply nothing about the sender's persisted term or vote.
            }
        }
    }

    private AnnouncedState recordTerm(final Message message) {
        final AnnouncedState announced = checkTerm(message);
        announced.term = message.term;
        return announced;
    }

    private AnnouncedState checkTerm(final Message message) {
        final AnnouncedState announced = directories.computeIfAbsent(
            new Directory(message.from, message.fromIncarnation), key -> new AnnouncedState());
        if (message.term < announced.term) {
            throw new AssertionError(
                "a promise is forgotten: member " + message.from + " spoke of term " + announced.term + " and now says " + message);
        }
        return announced;
    }

    private static void checkUnchanged(final long before, final long now, final Message message, final String otherwise) {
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
