package io.cairn.engine.sim;

import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.LogEntry;
import io.cairn.fsm.Reply;

import java.util.Arrays;
import java.util.Collections;
import java.util.TreeMap;

/**
 * Records each log entry that the members' state machines apply, with its reply. Both must be identical on every member and in every replay;
 * otherwise the machine is not deterministic. Single-threaded.
 */
final class AppliedHistory {
    final EventHistory events = new EventHistory();
    /** True once a machine has taken a snapshot of state outside its tables. */
    boolean hasOwnFiles;

    private final TreeMap<Long, Applied> entries = new TreeMap<>();
    private final TreeMap<Long, Integer> upgrades = new TreeMap<>();

    /**
     * A log entry and its reply, as recorded by the first state machine that applied it.
     *
     * @param command the command's bytes; null for a tick, which only advances log time.
     */
    record Applied(long term, long timestampMs, byte[] command, int status, byte[] answer, boolean holdsTimers) {
        private boolean isSameEntry(final Applied other) {
            return term == other.term && timestampMs == other.timestampMs && Arrays.equals(command, other.command) &&
                holdsTimers == other.holdsTimers;
        }

        boolean hasReply(final int otherStatus, final byte[] otherAnswer) {
            return status == otherStatus && Arrays.equals(answer, otherAnswer);
        }

        private String describeReply() {
            return "status " + status + " and " + Payloads.text(answer);
        }
    }

    void onApplied(final int member, final LogEntry entry, final Reply reply) {
        final boolean tookEffect = reply.status() == ApplyStatus.OK || reply.status() >= ApplyStatus.USER_FIRST;
        final int overflowStatus = tookEffect ? ApplyStatus.RESULT_TOO_LONG : ApplyStatus.REPLY_TOO_LONG;
        add(member, entry.index(), new Applied(
            entry.term(),
            entry.timestampMs(),
            Payloads.copy(entry.buffer(), entry.offset(), entry.length()),
            reply.hasOverflowed() ? overflowStatus : reply.status(),
            Payloads.abbreviate(Payloads.copy(reply.buffer(), reply.offset(), reply.hasOverflowed() ? 0 : reply.length())),
            false));
    }

    void onTick(final int member, final LogEntry entry) {
        add(member, entry.index(), new Applied(entry.term(), entry.timestampMs(), null, 0, new byte[0], entry.holdsTimers()));
    }

    void onUpgrade(final int member, final LogEntry entry) {
        final Integer before = upgrades.put(entry.index(), entry.machineVersion());
        if (before != null && before != entry.machineVersion() || Collections.frequency(upgrades.values(), entry.machineVersion()) > 1) {
            throw new AssertionError("member " + member + " switched to version " + entry.machineVersion() + " at entry " + entry.index() +
                ", unlike another member or an earlier replay: " + upgrades);
        }
    }

    /** Returns the state machine's versions, keyed by the index of the entry that switched to each. */
    TreeMap<Long, Integer> upgrades() {
        return upgrades;
    }

    private void add(final int member, final long index, final Applied applied) {
        final Applied before = entries.putIfAbsent(index, applied);
        if (before == null) {
            return;
        }
        if (!before.isSameEntry(applied)) {
            throw new AssertionError("member " + member + " applied another entry " + index + " than was applied before");
        } else if (!before.hasReply(applied.status, applied.answer)) {
            throw new AssertionError("the machine of member " + member + " answered entry " + index + " (" + Payloads.text(applied.command) +
                ") with " + applied.describeReply() + ", another one had answered " + before.describeReply() +
                ": the machine depends on something that is not in the log, or its snapshot does not hold all of its state");
        }
    }

    Applied get(final long index) {
        return entries.get(index);
    }

    TreeMap<Long, Applied> entries() {
        return entries;
    }
}
