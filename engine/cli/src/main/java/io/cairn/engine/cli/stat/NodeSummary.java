package io.cairn.engine.cli.stat;

import io.cairn.engine.raft.MemberCondition;
import io.cairn.engine.status.CounterSample;
import io.cairn.engine.status.EngineCounter;
import io.cairn.engine.status.NodeStatus;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;

/** Says in a few sentences how a node is doing. Its lines are indented, so that none starts like the line of a counter. */
record NodeSummary(List<CounterSample> samples, boolean isAlive) {
    private static final List<String> ROLES = List.of("Follower", "Candidate", "Leader", "Learner");

    void appendTo(final StringBuilder text) {
        line(text, "%s %s", readiness(), role());
        line(text, "The log is committed up to entry %,d, and applied up to %,d.", value(EngineCounter.COMMITTED_INDEX),
            value(EngineCounter.APPLIED_INDEX));
        if (samples.stream().anyMatch(sample -> sample.counter() == EngineCounter.DISK_USED)) {
            line(text, "%s of live pages take %s on disk. %s", bytes(EngineCounter.STATE_LIVE), bytes(EngineCounter.DISK_USED),
                value(EngineCounter.VOLUME_FULL) != 0 ? "The disk is full, so writes that add data are refused." :
                    "There is room for " + bytes(EngineCounter.VOLUME_HEADROOM) + " more.");
        }
        if (value(EngineCounter.PAGES_LOST) != 0) {
            line(text, "Pages are lost, so writes and some reads are refused.");
        }
        line(text, "Since the start: %,d commands, %,d queries, %,d snapshots, %,d errors%s.", value(EngineCounter.COMMANDS),
            value(EngineCounter.QUERIES), value(EngineCounter.SNAPSHOTS), value(EngineCounter.ERRORS),
            value(EngineCounter.ERRORS) == 0 ? "" : " (listed at the end)");
        text.append(System.lineSeparator());
    }

    private String readiness() {
        if (!isAlive || value(EngineCounter.NODE_STATE) == EngineCounter.STATE_CLOSED) {
            return "Not running; these are its last values.";
        }
        if (Long.compareUnsigned(value(EngineCounter.MEMBER_CONDITION), MemberCondition.values().length) >= 0) {
            return "Not ready, for a reason that this version does not know.";
        }
        final NodeStatus status = new NodeStatus(samples, List.of());
        return status.isReady() ? "Ready." : "Not ready: " + status.reason() + ".";
    }

    private String role() {
        final long role = value(EngineCounter.ROLE);
        final String name = role >= 0 && role < ROLES.size() ? ROLES.get((int)role) : "Member";
        final String start = name + " in term " + value(EngineCounter.TERM);
        if ("Leader".equals(name)) {
            final long sinceNs = value(EngineCounter.LEADER_SINCE);
            return start + (sinceNs == 0 ? "." : ", since " + Instant.EPOCH.plusNanos(sinceNs).truncatedTo(ChronoUnit.SECONDS) + ".");
        }
        return start + (value(EngineCounter.LEADER) < 0 ? "; no leader is known." : "; member " + value(EngineCounter.LEADER) + " leads.");
    }

    private long value(final EngineCounter counter) {
        return StatCommand.value(samples, counter);
    }

    private String bytes(final EngineCounter counter) {
        return StorageSummary.bytes(value(counter));
    }

    private static void line(final StringBuilder text, final String format, final Object... values) {
        text.append(String.format(Locale.ROOT, "  " + format + "%n", values));
    }
}
